package kerberos

import (
	"crypto/rand"
	"encoding/binary"
	"strconv"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/oiweiwei/gokrb5.fork/v9/asn1tools"
	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// This file defines the messages of RFC 4120, section 5. Messages that are only decoded omit unneeded
// trailing fields.

const protocolVersion = 5

// messageType is a Kerberos message type, which is also its ASN.1 application tag.
type messageType int

const (
	kindAuthenticator messageType = 2
	kindASRequest     messageType = 10
	kindASReply       messageType = 11
	kindTGSRequest    messageType = 12
	kindTGSReply      messageType = 13
	kindAPRequest     messageType = 14
	kindAPReply       messageType = 15
	kindEncASRepPart  messageType = 25
	kindEncTGSRepPart messageType = 26
	kindEncAPRepPart  messageType = 27
	kindKRBError      messageType = 30
)

// kdcRequest is an AS-REQ or TGS-REQ. Proofs is the pre-authentication data (padata).
type kdcRequest struct {
	Version int            `asn1:"explicit,tag:1"`
	Kind    int            `asn1:"explicit,tag:2"`
	Proofs  []types.PAData `asn1:"explicit,optional,tag:3"`
	Body    requestBody    `asn1:"explicit,tag:4"`
}

type requestBody struct {
	Options  asn1.BitString      `asn1:"explicit,tag:0"`
	Client   types.PrincipalName `asn1:"explicit,optional,tag:1"`
	Realm    string              `asn1:"generalstring,explicit,tag:2"`
	Service  types.PrincipalName `asn1:"explicit,tag:3"`
	Until    time.Time           `asn1:"generalized,explicit,tag:5"`
	Nonce    int64               `asn1:"explicit,tag:7"`
	Enctypes []int32             `asn1:"explicit,tag:8"`
}

// kdcReply is an AS-REP or TGS-REP. Hints is the padata, and Grant is the encrypted part.
type kdcReply struct {
	Version     int                 `asn1:"explicit,tag:0"`
	Kind        int                 `asn1:"explicit,tag:1"`
	Hints       []types.PAData      `asn1:"explicit,optional,tag:2"`
	ClientRealm string              `asn1:"generalstring,explicit,tag:3"`
	Client      types.PrincipalName `asn1:"explicit,tag:4"`
	Ticket      asn1.RawValue       `asn1:"explicit,tag:5"`
	Grant       types.EncryptedData `asn1:"explicit,tag:6"`
}

// encKDCRepPart is the decrypted content of kdcReply.Grant (EncKDCRepPart in the RFC).
type encKDCRepPart struct {
	Key          types.EncryptionKey `asn1:"explicit,tag:0"`
	LastRequests asn1.RawValue       `asn1:"explicit,tag:1"`
	Nonce        int64               `asn1:"explicit,tag:2"`
	KeyEnd       time.Time           `asn1:"generalized,explicit,optional,tag:3"`
	Flags        asn1.BitString      `asn1:"explicit,tag:4"`
	LoggedIn     time.Time           `asn1:"generalized,explicit,tag:5"`
	Start        time.Time           `asn1:"generalized,explicit,optional,tag:6"`
	End          time.Time           `asn1:"generalized,explicit,tag:7"`
	RenewalEnd   time.Time           `asn1:"generalized,explicit,optional,tag:8"`
	Realm        string              `asn1:"generalstring,explicit,tag:9"`
	Service      types.PrincipalName `asn1:"explicit,tag:10"`
}

type apRequest struct {
	Version       int                 `asn1:"explicit,tag:0"`
	Kind          int                 `asn1:"explicit,tag:1"`
	Options       asn1.BitString      `asn1:"explicit,tag:2"`
	Ticket        asn1.RawValue       `asn1:"explicit,tag:3"`
	Authenticator types.EncryptedData `asn1:"explicit,tag:4"`
}

type apReply struct {
	Version int                 `asn1:"explicit,tag:0"`
	Kind    int                 `asn1:"explicit,tag:1"`
	Proof   types.EncryptedData `asn1:"explicit,tag:2"`
}

// encAPRepPart is the decrypted content of apReply.Proof (EncAPRepPart in the RFC).
type encAPRepPart struct {
	ClientTime   time.Time           `asn1:"generalized,explicit,tag:0"`
	ClientMicros int                 `asn1:"explicit,tag:1"`
	Subkey       types.EncryptionKey `asn1:"explicit,optional,tag:2"`
}

// krbError is a KRB-ERROR message, with which a KDC rejects a request.
type krbError struct {
	Version      int                 `asn1:"explicit,tag:0"`
	Kind         int                 `asn1:"explicit,tag:1"`
	ClientTime   time.Time           `asn1:"generalized,explicit,optional,tag:2"`
	ClientMicros int                 `asn1:"explicit,optional,tag:3"`
	Time         time.Time           `asn1:"generalized,explicit,tag:4"`
	Micros       int                 `asn1:"explicit,tag:5"`
	Code         int32               `asn1:"explicit,tag:6"`
	ClientRealm  string              `asn1:"generalstring,explicit,optional,tag:7"`
	Client       types.PrincipalName `asn1:"explicit,optional,tag:8"`
	Realm        string              `asn1:"generalstring,explicit,tag:9"`
	Service      types.PrincipalName `asn1:"explicit,tag:10"`
	Text         string              `asn1:"generalstring,explicit,optional,tag:11"`
	Hints        []byte              `asn1:"explicit,optional,tag:12"`
}

func (t messageType) encode(message any) ([]byte, error) {
	data, err := asn1.Marshal(message)
	return asn1tools.AddASNAppTag(data, int(t)), err
}

func (t messageType) decode(data []byte, message any) error {
	return recoverPanic(func() error {
		_, err := asn1.UnmarshalWithParams(data, message, "application,explicit,tag:"+strconv.Itoa(int(t)))
		return err
	})
}

func decrypt(sealed types.EncryptedData, key types.EncryptionKey, usage uint32) (plain []byte, err error) {
	err = recoverPanic(func() (err error) {
		plain, err = crypto.DecryptEncPart(sealed, key, usage)
		return err
	})
	return plain, err
}

// newRequest returns an AS or TGS request for a 24-hour ticket. The KDC reduces the lifetime if it exceeds
// the KDC's maximum.
func newRequest(k messageType, service principal, enctypes []int32) kdcRequest {
	var nonce [4]byte
	_, _ = rand.Read(nonce[:]) // it never fails
	return kdcRequest{
		Version: protocolVersion,
		Kind:    int(k),
		Body: requestBody{
			Options:  types.NewKrbFlags(),
			Realm:    service.Realm,
			Service:  service.wireName(),
			Enctypes: enctypes,
			Until:    time.Now().UTC().Add(24 * time.Hour),
			// The nonce has 31 bits, since KDCs disagree on whether it is signed.
			Nonce: int64(binary.BigEndian.Uint32(nonce[:]) >> 1),
		},
	}
}

// apRequest returns an encoded AP-REQ that presents the ticket.
func (c credential) apRequest(a types.Authenticator, usage uint32, options asn1.BitString) ([]byte, error) {
	plain, err := kindAuthenticator.encode(a)
	if err != nil {
		return nil, err
	}
	sealed, err := crypto.GetEncryptedData(plain, c.Key, usage, 0)
	if err != nil {
		return nil, err
	}
	ticket := asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Tag: 3, Bytes: c.Ticket}
	return kindAPRequest.encode(apRequest{protocolVersion, int(kindAPRequest), options, ticket, sealed})
}
