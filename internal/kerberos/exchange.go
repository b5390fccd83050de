package kerberos

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/patype"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// login gets a ticket-granting ticket with the keys of a keytab.
func (p profile) login(ctx context.Context, k *keys) (credential, error) {
	realm := k.client.Realm
	service := tgs(realm, realm)
	var held, others []int32 // the KDC encrypts its reply with the first type for which the client has a key
	for _, enctype := range p.enctypes("default_tkt_enctypes") {
		if _, ok := k.newest(enctype); ok {
			held = append(held, enctype)
		} else {
			others = append(others, enctype)
		}
	}
	if len(held) == 0 {
		return credential{}, failure("the keytab has no key of %s that zooctl supports and krb5.conf allows; export AES keys", k.client)
	}
	request := newRequest(kindASRequest, service, append(held, others...))
	request.Body.Client = k.client.wire()
	got, err := p.send(ctx, request)
	if err == nil && got.refusal != nil && got.refusal.Code == errorcode.KDC_ERR_PREAUTH_REQUIRED {
		key, ok := k.askedFor(got.refusal)
		if !ok || recoverPanic(func() error { return addTimestamp(&request, key) }) != nil {
			return credential{}, staleKeytab(k.client)
		}
		got, err = p.send(ctx, request)
	}
	if err != nil {
		return credential{}, err
	}
	if got.refusal != nil {
		return credential{}, refusalError(got.refusal, k.client, service)
	}
	var reply kdcReply
	if kindASReply.decode(got.reply, &reply) != nil {
		return credential{}, mismatchedReplyError(realm)
	}
	for _, e := range k.entries {
		if e.Key.KeyType != reply.Grant.EType {
			continue
		}
		g, err := reply.open(e.Key, keyusage.AS_REP_ENCPART)
		if err != nil {
			continue
		}
		if time.Since(g.LoggedIn).Abs() > p.clockSkew()+time.Second { // the KDC omits fractions
			return credential{}, clockSkewError(g.LoggedIn)
		}
		return reply.credential(g, k.client, request.Body)
	}
	return credential{}, staleKeytab(k.client)
}

// askedFor returns the key with which the KDC wants the client to prove itself.
func (k *keys) askedFor(r *refusal) (key keytab.Entry, ok bool) {
	var hints types.PADataSequence
	var wanted types.ETypeInfo2
	_ = recoverPanic(func() error { return hints.Unmarshal(r.Hints) }) // without hints, any key is tried
	for _, hint := range hints {
		if hint.PADataType == patype.PA_ETYPE_INFO2 {
			_ = recoverPanic(func() error { return wanted.Unmarshal(hint.PADataValue) })
		}
	}
	for _, w := range wanted {
		if key, ok := k.newest(w.EType); ok {
			return key, true
		}
	}
	return k.entries[0], len(wanted) == 0
}

// addTimestamp adds the proof that the client has the key.
func addTimestamp(request *kdcRequest, key keytab.Entry) error {
	now, err := types.GetPAEncTSEncAsnMarshalled()
	if err != nil {
		return err
	}
	sealed, err := crypto.GetEncryptedData(now, key.Key, keyusage.AS_REQ_PA_ENC_TIMESTAMP, 0)
	if err != nil {
		return err
	}
	value, err := sealed.Marshal()
	request.Proofs = append(request.Proofs, types.PAData{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: value})
	return err
}

// serviceTicket gets a ticket for a service in the client's realm, or in one that trusts it directly.
func (p profile) serviceTicket(ctx context.Context, tgt credential, service principal) (credential, error) {
	home := tgt.Client.Realm
	if service.Realm != home {
		var err error
		if tgt, err = p.ticketFor(ctx, tgt, tgs(service.Realm, home)); err != nil {
			return credential{}, err
		}
		if tgt.Service != tgs(service.Realm, home) {
			return credential{}, failure("the realm %s trusts %s only through other realms, which is not supported; use a principal of %s", service.Realm, home, service.Realm)
		}
	}
	got, err := p.ticketFor(ctx, tgt, service)
	if realm, referred := strings.CutPrefix(got.Service.Name, "krbtgt/"); err == nil && referred && service.Realm == home {
		service.Realm = realm
		got, err = p.ticketFor(ctx, got, service)
	}
	if err == nil && got.Service.isTGS() {
		return credential{}, unknownService(service.String())
	}
	return got, err
}

// ticketFor asks the KDC of a service's realm for a ticket.
func (p profile) ticketFor(ctx context.Context, tgt credential, service principal) (credential, error) {
	enctypes := p.enctypes("default_tgs_enctypes")
	if !service.isTGS() {
		enctypes = slices.DeleteFunc(enctypes, func(t int32) bool { return !isAES(t) })
	}
	if len(enctypes) == 0 {
		return credential{}, failure("krb5.conf allows no AES session key, and RC4 and DES are not supported; add aes to default_tgs_enctypes or permitted_enctypes")
	}
	request := newRequest(kindTGSRequest, service, enctypes)
	if recoverPanic(func() error { return addTicket(&request, tgt) }) != nil {
		return credential{}, unusableTicketError(tgt.Client)
	}
	got, err := p.send(ctx, request)
	if err != nil {
		return credential{}, err
	}
	if got.refusal != nil {
		return credential{}, refusalError(got.refusal, tgt.Client, service)
	}
	var reply kdcReply
	if kindTGSReply.decode(got.reply, &reply) != nil {
		return credential{}, mismatchedReplyError(service.Realm)
	}
	g, err := reply.open(tgt.Key, keyusage.TGS_REP_ENCPART_SESSION_KEY)
	if err != nil {
		return credential{}, mismatchedReplyError(service.Realm)
	}
	return reply.credential(g, tgt.Client, request.Body)
}

// addTicket adds the ticket-granting ticket, and signs the request with its key.
func addTicket(request *kdcRequest, tgt credential) error {
	body, err := asn1.Marshal(request.Body)
	if err != nil {
		return err
	}
	enctype, err := crypto.GetEtype(tgt.Key.KeyType)
	if err != nil {
		return err
	}
	a, err := types.NewAuthenticator(tgt.Client.Realm, tgt.Client.wire())
	if err != nil {
		return err
	}
	a.Cksum.CksumType = enctype.GetHashID()
	a.Cksum.Checksum, err = enctype.GetChecksumHash(tgt.Key.KeyValue, body, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR_CHKSUM)
	if err != nil {
		return err
	}
	shown, err := tgt.apRequest(a, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR, types.NewKrbFlags())
	request.Proofs = append(request.Proofs, types.PAData{PADataType: patype.PA_TGS_REQ, PADataValue: shown})
	return err
}

func (p profile) send(ctx context.Context, request kdcRequest) (answer, error) {
	data, err := kind(request.Kind).encode(request)
	if err != nil {
		return answer{}, failure("cannot encode a request to the realm %s; check the names of the principals", request.Body.Realm)
	}
	return p.ask(ctx, request.Body.Realm, data)
}

// open decrypts a reply. Some KDCs give the grants of both exchanges the same tag.
func (r *kdcReply) open(key types.EncryptionKey, usage uint32) (g grant, err error) {
	plain, err := decrypt(r.Grant, key, usage)
	if err == nil && kindTGSGrant.decode(plain, &g) != nil {
		err = kindASGrant.decode(plain, &g)
	}
	return g, err
}

// credential returns the ticket in a reply, if that answers the request: it is for the service, or refers to
// another realm.
func (r *kdcReply) credential(g grant, client principal, request requestBody) (credential, error) {
	c := credential{
		Client:  principal{r.Client.PrincipalNameString(), r.ClientRealm},
		Service: principal{g.Service.PrincipalNameString(), g.Realm},
		Key:     g.Key, End: g.End, Ticket: r.Ticket.Bytes,
	}
	// Active Directory does not keep the case of names.
	sameClient := strings.EqualFold(c.Client.String(), client.String())
	sameService := strings.EqualFold(c.Service.Name, request.Service.PrincipalNameString())
	if g.Nonce != request.Nonce || !sameClient || (!sameService && !c.Service.isTGS()) {
		return credential{}, mismatchedReplyError(request.Realm)
	}
	return c, nil
}

func mismatchedReplyError(realm string) *Error {
	return failure("the reply from the KDC of %s does not answer the request; check its address in krb5.conf", realm)
}

func unusableTicketError(client principal) *Error {
	return failure("the ticket of %s is damaged, or its key is neither AES nor RC4; run kinit", client)
}
