package consensus

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"time"
)

// Two peers prove to each other that they know the secret of the ensemble without sending it: each answers the
// other's random challenge with an HMAC over the whole exchange. The side that dials starts:
//
//	magic, own id, id of the peer, identity of its data, version of its membership,
//	challenge, length of its address (1 byte), address
//
// The other side answers with its challenge, the identity of its data, the version of its membership and a
// verdict. Integers have 8 bytes.
const (
	handshakeMagic = "zooctl2\n"
	challengeLen   = 32
	handshakeTime  = 5 * time.Second
	helloLen       = len(handshakeMagic) + 4*8 + challengeLen + 1
	answerLen      = challengeLen + 2*8 + 1
	maxAddr        = 255
)

// Verdicts of the side that accepts.
const (
	verdictPeer     byte = 1
	verdictNoMember byte = 2 // the side that dials is not in the membership
	verdictLostData byte = 3 // it had other data before
)

// identity is how a node introduces itself.
type identity struct {
	id, number, version uint64
	addr                string
}

var errSecret = fmt.Errorf("%w: the peer does not know the secret of this cluster", errRefused)

// proof returns the HMAC of one side. role makes the two sides differ, so that neither can send back the other's.
func proof(secret []byte, role string, hello, challenge []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(role)) // Write of a hash never fails
	h.Write(hello)
	h.Write(challenge)
	return h.Sum(nil)
}

// peerAnswer is what the accepting side says of itself.
type peerAnswer struct {
	number, version uint64 // identity of its data, version of its membership
	verdict         byte
}

// dialHandshake is the handshake of the side that dials.
func dialHandshake(nc net.Conn, secret []byte, me identity, peer uint64) (g peerAnswer, err error) {
	_ = nc.SetDeadline(time.Now().Add(handshakeTime))
	hello := []byte(handshakeMagic)
	for _, v := range [...]uint64{me.id, peer, me.number, me.version} {
		hello = binary.BigEndian.AppendUint64(hello, v)
	}
	hello = append(hello, challenge()...)
	addr := me.addr[:min(len(me.addr), maxAddr)]
	hello = append(append(hello, byte(len(addr))), addr...)
	if _, err := nc.Write(hello); err != nil {
		return g, err
	}
	var answer [answerLen + sha256.Size]byte
	if _, err := io.ReadFull(nc, answer[:]); err != nil {
		return g, fmt.Errorf("handshake: %w", err)
	}
	said := answer[:answerLen]
	if !hmac.Equal(answer[answerLen:], proof(secret, "accepts", hello, said)) {
		return g, errSecret
	}
	if _, err := nc.Write(proof(secret, "dials", hello, said)); err != nil {
		return g, err
	}
	g.number, g.version = binary.BigEndian.Uint64(said[challengeLen:]), binary.BigEndian.Uint64(said[challengeLen+8:])
	g.verdict = said[answerLen-1]
	return g, nc.SetDeadline(time.Time{})
}

// inbound is a connection that a peer has dialled.
type inbound struct {
	identity  // of the peer
	nc        net.Conn
	hello     []byte
	lost      atomic.Bool // a frame on it was dropped; see Link
	nonMember bool        // the peer was no member when it connected; under peersMu
}

// acceptHandshake is the first half of the accepting side: it reads the introduction of the peer.
func acceptHandshake(nc net.Conn, own uint64) (*inbound, error) {
	_ = nc.SetDeadline(time.Now().Add(handshakeTime))
	hello := make([]byte, helloLen, helloLen+maxAddr)
	if _, err := io.ReadFull(nc, hello); err != nil {
		return nil, fmt.Errorf("handshake: %w", err)
	}
	if string(hello[:len(handshakeMagic)]) != handshakeMagic {
		return nil, errors.New("not a peer of this program")
	}
	hello = hello[:helloLen+int(hello[helloLen-1])]
	if _, err := io.ReadFull(nc, hello[helloLen:]); err != nil {
		return nil, fmt.Errorf("handshake: %w", err)
	}
	said := hello[len(handshakeMagic):]
	in := &inbound{nc: nc, hello: hello}
	in.id = binary.BigEndian.Uint64(said)
	in.number = binary.BigEndian.Uint64(said[16:])
	in.version = binary.BigEndian.Uint64(said[24:])
	in.addr = string(hello[helloLen:])
	if to := binary.BigEndian.Uint64(said[8:]); to != own {
		return nil, fmt.Errorf("it wants server %d, this is %d", to, own)
	}
	if in.id == own || in.id == 0 {
		return nil, fmt.Errorf("server %d cannot be its own peer", in.id)
	}
	return in, nil
}

// answer is the second half: it sends the verdict, and each side proves that it knows the secret.
func (in *inbound) answer(secret []byte, me identity, verdict byte) error {
	said := challenge()
	for _, v := range [...]uint64{me.number, me.version} {
		said = binary.BigEndian.AppendUint64(said, v)
	}
	said = append(said, verdict)
	if _, err := in.nc.Write(append(said, proof(secret, "accepts", in.hello, said)...)); err != nil {
		return err
	}
	var theirs [sha256.Size]byte
	if _, err := io.ReadFull(in.nc, theirs[:]); err != nil {
		return fmt.Errorf("the peer closed the connection during the handshake; it may have another secret: %w", err)
	}
	if !hmac.Equal(theirs[:], proof(secret, "dials", in.hello, said)) {
		return errSecret
	}
	return in.nc.SetDeadline(time.Time{})
}

func challenge() []byte {
	b := make([]byte, challengeLen)
	_, _ = rand.Read(b) // crypto/rand ends the program instead of failing
	return b
}
