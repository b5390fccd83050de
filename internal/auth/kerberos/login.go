package kerberos

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/asn1tools"
	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/gssapi"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/chksumtype"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// Login authenticates one connection to a server with a service ticket.
type Login struct {
	client *Client
	server Server
	ticket
	renewErr error // why renewal failed, if an old ticket is being used
}

// ErrRefused is the error that the send callback of [Login.Run] must return if the server rejects a token.
var ErrRefused = errors.New("the server refused the token")

const (
	mechanism        = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02" // the OID of Kerberos 5
	apReqTokenPrefix = mechanism + "\x01\x00"
	apRepTokenPrefix = mechanism + "\x02\x00"

	acceptorSubkey  = 4 // wrap token flag: the token is protected with the server's subkey
	noSecurityLayer = 1 // SASL's "no security layer": ZooKeeper neither signs nor encrypts later traffic
)

// Run performs mutual authentication with the server. send must send a token and return the server's reply
// token. Errors from send, other than [ErrRefused], are returned unchanged.
func (l *Login) Run(send func(token []byte) ([]byte, error)) error {
	err := l.run(send)
	if !errors.Is(err, ErrRefused) && !errors.Is(err, errMalformed) {
		return err
	}

	// Compare the tickets, because a new one may have arrived.
	l.client.withTicket(l.server, func(t *ticket) { t.Refused = t.Refused || bytes.Equal(t.Ticket, l.Ticket) })

	switch {
	case l.renewErr != nil && l.Cached && time.Now().Before(l.End):
		// The server rejected an unexpired ticket, so the failed renewal is not the cause.
	case l.renewErr != nil:
		return l.renewErr
	case l.Cached:
		stale := loginErrorf("the server refused the ticket for %s in the ticket cache; run kinit", l.Service)
		stale.Retry = true
		return stale
	case l.fetchedAt.Before(l.client.createdAt):
		// The server's key may have changed since an earlier session got the ticket.
		return &Error{Retry: true, text: "the server refused the ticket for " + l.Service.String()}
	case errors.Is(err, errMalformed):
		return loginErrorf("the server has not proved that it is %s; check that it uses Kerberos, and name its principal with --kerberos-service", l.Service)
	}
	return loginErrorf("the server refused the ticket of %s for %s; check that it uses Kerberos as that principal (--kerberos-service), with a current keytab and clock", l.Client, l.Service)
}

func (l *Login) run(send func([]byte) ([]byte, error)) error {
	if !isAES(l.Key.KeyType) {
		return loginErrorf("the session key for %s is RC4 or DES, which is not supported; give that principal AES keys", l.Service)
	}

	h := handshake{credential: l.credential}
	var token []byte
	if recoverPanic(func() (err error) { token, err = h.request(); return err }) != nil {
		return unusableTicketError(l.Client)
	}

	for _, step := range []func([]byte) ([]byte, error){h.verify, h.chooseLayer} {
		reply, err := send(token)
		if err != nil {
			return err
		}
		if len(reply) == 0 { // with allowSaslFailedClients, the server signals failure only by an empty reply
			return ErrRefused
		}
		if err := recoverPanic(func() (err error) { token, err = step(reply); return err }); err != nil {
			return err
		}
	}

	_, err := send(token)
	return err
}

// handshake is the state of RFC 4752's exchange. Each step returns the client's next token.
type handshake struct {
	credential
	authenticator types.Authenticator
	wrapFlags     byte
}

// request returns the initial token, an AP-REQ that asks for mutual authentication.
func (h *handshake) request() (_ []byte, err error) {
	if h.authenticator, err = types.NewAuthenticator(h.Client.Realm, h.Client.wireName()); err != nil {
		return nil, err
	}

	const bindingBytes = 16 // length of the channel binding, which is all zeros
	options := make([]byte, 4+bindingBytes+4)
	binary.LittleEndian.PutUint32(options, bindingBytes)
	binary.LittleEndian.PutUint32(options[4+bindingBytes:], gssapi.ContextFlagMutual|gssapi.ContextFlagInteg)
	h.authenticator.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: options}

	mutual := types.NewKrbFlags()
	types.SetFlag(&mutual, flags.APOptionMutualRequired)
	body, err := h.apRequest(h.authenticator, keyusage.AP_REQ_AUTHENTICATOR, mutual)
	return asn1tools.AddASNAppTag(slices.Concat([]byte(apReqTokenPrefix), body), 0), err
}

// verify checks that the AP-REP echoes the authenticator's timestamp, which only the real service can
// decrypt.
func (h *handshake) verify(token []byte) ([]byte, error) {
	_, body, _ := bytes.Cut(token, []byte(apRepTokenPrefix))
	var reply apReply
	if err := kindAPReply.decode(body, &reply); err != nil {
		return nil, err
	}

	plain, err := decrypt(reply.Proof, h.Key, keyusage.AP_REP_ENCPART)
	if err != nil {
		return nil, err
	}
	var proof encAPRepPart
	if err := kindEncAPRepPart.decode(plain, &proof); err != nil {
		return nil, err
	}

	if proof.ClientTime.Unix() != h.authenticator.CTime.Unix() || proof.ClientMicros != h.authenticator.Cusec {
		return nil, errMalformed
	}
	if len(proof.Subkey.KeyValue) > 0 {
		h.Key, h.wrapFlags = proof.Subkey, acceptorSubkey
	}
	return []byte{}, nil
}

// chooseLayer answers the server's offer of security layers. Without this step the session stays anonymous.
func (h *handshake) chooseLayer(token []byte) ([]byte, error) {
	var offer gssapi.WrapToken
	if err := offer.Unmarshal(token, true); err != nil {
		return nil, err
	}
	if ok, _ := offer.Verify(h.Key, keyusage.GSSAPI_ACCEPTOR_SEAL); !ok || len(offer.Payload) != 4 || offer.Payload[0]&noSecurityLayer == 0 {
		return nil, errMalformed
	}

	enctype, err := crypto.GetEtype(h.Key.KeyType)
	if err != nil {
		return nil, err
	}
	choice := gssapi.WrapToken{
		Flags:     h.wrapFlags,
		EC:        uint16(enctype.GetHMACBitLength() / 8),
		SndSeqNum: uint64(h.authenticator.SeqNumber),
		Payload:   []byte{noSecurityLayer, 0, 0, 0},
	}
	if err := choice.SetCheckSum(h.Key, keyusage.GSSAPI_INITIATOR_SEAL); err != nil {
		return nil, err
	}
	return choice.Marshal()
}
