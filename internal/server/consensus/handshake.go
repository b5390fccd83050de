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

// Peers authenticate each other by challenge-response, without sending the ensemble's secret: each answers
// the other's random challenge with an HMAC over the whole exchange. The dialing side first sends:
//
//	magic, own ID, peer's ID, data ID, membership version,
//	challenge, address length (1 byte), address
//
// The accepting side replies with its challenge, data ID and membership version, and with a verdict byte that
// accepts or rejects the dialing node. Integers are 8 bytes long. The data ID is a random number that
// identifies a node's data directory; see knownPeers. The membership version is the log index of the last
// membership change that the node has applied.
const (
	handshakeMagic   = "zooctl2\n"
	challengeLen     = 32
	handshakeTimeout = 5 * time.Second
	helloLen         = len(handshakeMagic) + 4*8 + challengeLen + 1
	answerLen        = challengeLen + 2*8 + 1
	maxAddrLen       = 255
)

// Verdicts that the accepting side returns about the dialing node.
const (
	verdictAccepted  byte = 1
	verdictNotMember byte = 2 // the node is not a member
	verdictLostData  byte = 3 // the node previously had a different data ID
)

// identity is the information that a node sends about itself in a handshake.
type identity struct {
	id, dataID, membershipVersion uint64
	addr                          string
}

var errWrongSecret = fmt.Errorf("%w: the peer does not know the secret of this cluster", errRejected)

// proof returns one side's HMAC. Including role prevents a reflection attack, in which one side sends back
// the other's proof.
func proof(secret []byte, role string, hello, challenge []byte) []byte {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(role)) // Write of a hash never fails
	h.Write(hello)
	h.Write(challenge)
	return h.Sum(nil)
}

// handshakeReply is the accepting side's handshake reply.
type handshakeReply struct {
	dataID, membershipVersion uint64 // the peer's data ID and membership version
	verdict                   byte
}

// dialHandshake performs the dialing side of the handshake.
func dialHandshake(nc net.Conn, secret []byte, me identity, peer uint64) (g handshakeReply, err error) {
	_ = nc.SetDeadline(time.Now().Add(handshakeTimeout))

	hello := []byte(handshakeMagic)
	for _, v := range [...]uint64{me.id, peer, me.dataID, me.membershipVersion} {
		hello = binary.BigEndian.AppendUint64(hello, v)
	}
	hello = append(hello, newChallenge()...)
	addr := me.addr[:min(len(me.addr), maxAddrLen)]
	hello = append(append(hello, byte(len(addr))), addr...)
	if _, err := nc.Write(hello); err != nil {
		return g, err
	}

	var answer [answerLen + sha256.Size]byte
	if _, err := io.ReadFull(nc, answer[:]); err != nil {
		return g, fmt.Errorf("handshake: %w", err)
	}
	fields := answer[:answerLen]
	if !hmac.Equal(answer[answerLen:], proof(secret, "accepts", hello, fields)) {
		return g, errWrongSecret
	}

	if _, err := nc.Write(proof(secret, "dials", hello, fields)); err != nil {
		return g, err
	}

	g.dataID, g.membershipVersion = binary.BigEndian.Uint64(fields[challengeLen:]), binary.BigEndian.Uint64(fields[challengeLen+8:])
	g.verdict = fields[answerLen-1]
	return g, nc.SetDeadline(time.Time{})
}

// inboundConn is a connection that a peer has dialled.
type inboundConn struct {
	identity
	nc            net.Conn
	hello         []byte
	droppedFrames atomic.Bool // a simulated fault has dropped a frame on this connection; see Link
	nonMember     bool        // the peer was not a member when it connected; guarded by peersMu
}

// acceptHandshake starts the accepting side of the handshake by reading the peer's hello. The caller must
// then call finishHandshake on the result.
func acceptHandshake(nc net.Conn, own uint64) (*inboundConn, error) {
	_ = nc.SetDeadline(time.Now().Add(handshakeTimeout))

	hello := make([]byte, helloLen, helloLen+maxAddrLen)
	if _, err := io.ReadFull(nc, hello); err != nil {
		return nil, fmt.Errorf("handshake: %w", err)
	}
	if string(hello[:len(handshakeMagic)]) != handshakeMagic {
		return nil, errors.New("the peer is not a zooctl server")
	}

	hello = hello[:helloLen+int(hello[helloLen-1])]
	if _, err := io.ReadFull(nc, hello[helloLen:]); err != nil {
		return nil, fmt.Errorf("handshake: %w", err)
	}

	fields := hello[len(handshakeMagic):]
	in := &inboundConn{nc: nc, hello: hello}
	in.id = binary.BigEndian.Uint64(fields)
	in.dataID = binary.BigEndian.Uint64(fields[16:])
	in.membershipVersion = binary.BigEndian.Uint64(fields[24:])
	in.addr = string(hello[helloLen:])

	if to := binary.BigEndian.Uint64(fields[8:]); to != own {
		return nil, fmt.Errorf("the peer expected server %d, but this is server %d", to, own)
	}
	if in.id == own || in.id == 0 {
		return nil, fmt.Errorf("server %d cannot be its own peer", in.id)
	}
	return in, nil
}

// finishHandshake completes the handshake: it sends the verdict and this node's proof, then verifies the peer's proof.
func (in *inboundConn) finishHandshake(secret []byte, me identity, verdict byte) error {
	fields := newChallenge()
	for _, v := range [...]uint64{me.dataID, me.membershipVersion} {
		fields = binary.BigEndian.AppendUint64(fields, v)
	}
	fields = append(fields, verdict)
	if _, err := in.nc.Write(append(fields, proof(secret, "accepts", in.hello, fields)...)); err != nil {
		return err
	}

	var theirs [sha256.Size]byte
	if _, err := io.ReadFull(in.nc, theirs[:]); err != nil {
		return fmt.Errorf("the peer closed the connection during the handshake; check that both servers use the same shared secret: %w", err)
	}
	if !hmac.Equal(theirs[:], proof(secret, "dials", in.hello, fields)) {
		return errWrongSecret
	}
	return in.nc.SetDeadline(time.Time{})
}

func newChallenge() []byte {
	b := make([]byte, challengeLen)
	_, _ = rand.Read(b) // crypto/rand.Read never returns an error
	return b
}
