package kerberos

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/patype"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// login obtains a ticket-granting ticket with a keytab's keys. If a replica KDC rejects the login, it retries
// at the primary KDC, since a new key may not have been replicated yet.
func (k kdcClient) login(ctx context.Context, keys *clientKeys) (credential, error) {
	realm := keys.client.Realm
	routes, err := k.routes(ctx, realm)
	if err != nil {
		return credential{}, err
	}

	tgt, asked, err := k.loginAt(ctx, routes, keys)
	if err == nil || asked == (route{}) {
		return tgt, err
	}

	if refusal, ok := errors.AsType[*Error](err); ok && k.timeoutErr != nil {
		k.timeoutErr.Store(refusal) // a caller that cannot wait for the primary KDC gets the replica's answer
		k.timeoutErr = nil
	}

	primary := k.primaryRoutes(ctx, realm)
	if len(primary) == 0 || slices.ContainsFunc(primary, asked.sameKDC) {
		return tgt, err
	}
	if tgt, asked, second := k.loginAt(ctx, primary, keys); asked != (route{}) {
		return tgt, second
	}
	return tgt, err
}

// loginAt performs the AS exchange over the given routes. It also returns the route that answered, if any.
func (k kdcClient) loginAt(ctx context.Context, routes []route, keys *clientKeys) (credential, route, error) {
	service := tgsPrincipal(keys.client.Realm, keys.client.Realm)

	// The KDC encrypts its reply with the first type for which the client has a key, so the keytab's types come first.
	var keytabEnctypes, others []int32
	for _, enctype := range k.enctypes("default_tkt_enctypes") {
		if _, ok := keys.newest(enctype); ok {
			keytabEnctypes = append(keytabEnctypes, enctype)
		} else {
			others = append(others, enctype)
		}
	}
	if len(keytabEnctypes) == 0 {
		return credential{}, route{}, loginErrorf("the keytab has no key of %s that zooctl supports and krb5.conf allows; export AES keys", keys.client)
	}

	request := newRequest(kindASRequest, service, append(keytabEnctypes, others...))
	request.Body.Client = keys.client.wireName()

	start := time.Now()
	got, err := k.send(ctx, routes, request, hedgeDelay)
	if err == nil && got.krbErr != nil && got.krbErr.Code == errorcode.KDC_ERR_PREAUTH_REQUIRED {
		key, ok := keys.preauthKey(got.krbErr, keytabEnctypes)
		if !ok || recoverPanic(func() error { return addTimestamp(&request, key) }) != nil {
			return credential{}, got.from, staleKeytabError(keys.client)
		}
		got, err = k.send(ctx, startingWith(got.from, routes), request, max(preauthHedgeDelay, 2*time.Since(start)))
	}
	if err != nil {
		return credential{}, route{}, err
	}
	if got.krbErr != nil {
		return credential{}, got.from, explainKRBError(got.krbErr, keys.client, service)
	}

	tgt, err := keys.decryptReply(got.reply, request.Body, k.clockSkew())
	return tgt, got.from, err
}

// decryptReply decrypts an AS-REP and returns the credential in it.
func (k *clientKeys) decryptReply(data []byte, request requestBody, skew time.Duration) (credential, error) {
	var reply kdcReply
	if kindASReply.decode(data, &reply) != nil {
		return credential{}, mismatchedReplyError(request.Realm)
	}

	for _, e := range k.entries {
		if e.Key.KeyType != reply.Grant.EType {
			continue
		}

		g, err := reply.decryptEncPart(e.Key, keyusage.AS_REP_ENCPART)
		if err != nil {
			continue
		}
		if time.Since(g.LoggedIn).Abs() > skew+time.Second { // KDC times have no fractional seconds
			return credential{}, clockSkewError(g.LoggedIn)
		}
		return reply.credential(g, k.client, request)
	}
	return credential{}, staleKeytabError(k.client)
}

// preauthKey returns the key that the KDC requests for pre-authentication.
func (k *clientKeys) preauthKey(r *krbError, allowed []int32) (key keytab.Entry, ok bool) {
	var hints types.PADataSequence
	var wanted types.ETypeInfo2
	_ = recoverPanic(func() error { return hints.Unmarshal(r.Hints) }) // without hints, any key is tried
	for _, hint := range hints {
		if hint.PADataType == patype.PA_ETYPE_INFO2 {
			_ = recoverPanic(func() error { return wanted.Unmarshal(hint.PADataValue) })
		}
	}

	for _, w := range wanted {
		if key, ok := k.newest(w.EType); ok && slices.Contains(allowed, w.EType) {
			return key, true
		}
	}
	key, _ = k.newest(allowed[0])
	return key, len(wanted) == 0
}

// addTimestamp adds encrypted-timestamp pre-authentication to a request.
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

// maxRealms limits the length of a chain of cross-realm referrals.
const maxRealms = 10

// serviceTicket obtains a service ticket using tgt. If the service is in another realm, it follows
// cross-realm referrals (RFC 6806) until it reaches a KDC that issues the ticket.
func (k kdcClient) serviceTicket(ctx context.Context, tgt credential, service principal) (credential, error) {
	asked := service
	for range maxRealms {
		realm := strings.TrimPrefix(tgt.Service.Name, "krbtgt/")
		next := service
		if !strings.EqualFold(service.Realm, realm) {
			next = tgsPrincipal(service.Realm, realm)
		}

		got, err := k.tgsExchange(ctx, tgt, next)
		if err != nil || !got.Service.isTGS() {
			return got, err
		}

		if next == service {
			service.Realm = strings.TrimPrefix(got.Service.Name, "krbtgt/")
		}
		tgt = got
	}
	return credential{}, unknownServiceError(asked.String())
}

// tgsExchange performs one TGS exchange with a KDC of the service's realm. The result may be a referral to
// another realm.
func (k kdcClient) tgsExchange(ctx context.Context, tgt credential, service principal) (credential, error) {
	enctypes := k.enctypes("default_tgs_enctypes")
	if !service.isTGS() {
		enctypes = slices.DeleteFunc(enctypes, func(t int32) bool { return !isAES(t) })
	}
	if len(enctypes) == 0 {
		return credential{}, loginErrorf("krb5.conf allows no AES session key, and RC4 and DES are not supported; add aes to default_tgs_enctypes or permitted_enctypes")
	}

	request := newRequest(kindTGSRequest, service, enctypes)
	if !service.isTGS() {
		request.Body.Service = service.wireServiceName()
		types.SetFlag(&request.Body.Options, flags.Canonicalize)
	}
	if recoverPanic(func() error { return addTicket(&request, tgt) }) != nil {
		return credential{}, unusableTicketError(tgt.Client)
	}

	routes, err := k.routes(ctx, service.Realm)
	if err != nil {
		return credential{}, err
	}
	got, err := k.send(ctx, routes, request, hedgeDelay)
	if err != nil {
		return credential{}, err
	}
	if got.krbErr != nil {
		refused := explainKRBError(got.krbErr, tgt.Client, service)
		if got.krbErr.rejectsTGT() {
			refused = refused.withCause(errTGTRefused)
		}
		return credential{}, refused
	}

	var reply kdcReply
	if kindTGSReply.decode(got.reply, &reply) != nil {
		return credential{}, mismatchedReplyError(service.Realm)
	}
	g, err := reply.decryptEncPart(tgt.Key, keyusage.TGS_REP_ENCPART_SESSION_KEY)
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

	a, err := types.NewAuthenticator(tgt.Client.Realm, tgt.Client.wireName())
	if err != nil {
		return err
	}
	a.Cksum.CksumType = enctype.GetHashID()
	a.Cksum.Checksum, err = enctype.GetChecksumHash(tgt.Key.KeyValue, body, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR_CHKSUM)
	if err != nil {
		return err
	}

	apReq, err := tgt.apRequest(a, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR, types.NewKrbFlags())
	request.Proofs = append(request.Proofs, types.PAData{PADataType: patype.PA_TGS_REQ, PADataValue: apReq})
	return err
}

func (k kdcClient) send(ctx context.Context, routes []route, request kdcRequest, delay time.Duration) (kdcResponse, error) {
	data, err := messageType(request.Kind).encode(request)
	if err != nil {
		return kdcResponse{}, loginErrorf("cannot encode a request to the realm %s; check the names of the principals", request.Body.Realm)
	}
	if k.timeoutErr != nil {
		k.timeoutErr.Store(unansweredError(request.Body.Realm, routes[0], errTimedOut))
	}
	ctx, cancel := context.WithTimeout(ctx, max(exchangeTimeout, time.Until(k.callerDeadline)))
	defer cancel()
	return sendHedged(ctx, request.Body.Realm, routes, data, delay)
}

// decryptEncPart decrypts the encrypted part of a reply. It accepts both the AS and the TGS tag, because some
// KDCs use the same tag for both exchanges.
func (r *kdcReply) decryptEncPart(key types.EncryptionKey, usage uint32) (g encKDCRepPart, err error) {
	plain, err := decrypt(r.Grant, key, usage)
	if err == nil && kindEncTGSRepPart.decode(plain, &g) != nil {
		err = kindEncASRepPart.decode(plain, &g)
	}
	return g, err
}

// credential verifies that a reply matches the request, and returns its ticket. The ticket may be a referral
// to another realm.
func (r *kdcReply) credential(g encKDCRepPart, client principal, request requestBody) (credential, error) {
	c := credential{
		Client:  principal{r.Client.PrincipalNameString(), r.ClientRealm},
		Service: principal{g.Service.PrincipalNameString(), g.Realm},
		Key:     g.Key,
		End:     g.End,
		Ticket:  r.Ticket.Bytes,
	}

	// Active Directory does not keep the case of names.
	sameClient := strings.EqualFold(c.Client.String(), client.String())
	sameService := strings.EqualFold(c.Service.Name, request.Service.PrincipalNameString())
	// An AS request is not integrity-protected, so the reply must name the same service. A TGS request is
	// protected, so the KDC may answer with a referral or a canonical name.
	mayDiffer := len(request.Client.NameString) == 0 && (c.Service.isTGS() || types.IsFlagSet(&request.Options, flags.Canonicalize))
	if g.Nonce != request.Nonce || !sameClient || !strings.EqualFold(g.Realm, request.Realm) || (!sameService && !mayDiffer) {
		return credential{}, mismatchedReplyError(request.Realm)
	}
	return c, nil
}

func mismatchedReplyError(realm string) *Error {
	return loginErrorf("the reply from the KDC of %s does not match the request; check its address in krb5.conf", realm)
}

func unusableTicketError(client principal) *Error {
	return loginErrorf("the ticket of %s is damaged, or its key is neither AES nor RC4; run kinit", client)
}
