package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
)

// Error describes a failed login. Its message is a single line that includes a hint and never contains a
// secret.
type Error struct {
	NoKDC bool // no KDC has answered, so a later attempt may succeed
	Retry bool // a retry would use a different ticket

	text  string
	cause error
}

func (e *Error) Error() string { return "Kerberos: " + e.text }
func (e *Error) Unwrap() error { return e.cause }

func loginErrorf(format string, args ...any) *Error {
	return &Error{text: fmt.Sprintf(format, args...)}
}

func noKDCErrorf(format string, args ...any) *Error {
	return &Error{NoKDC: true, text: fmt.Sprintf(format, args...)}
}

// withCause adds a cause for errors.Is. The message stays as it is.
func (e *Error) withCause(cause error) *Error {
	e.cause = cause
	return e
}

var (
	errUnknownService = errors.New("unknown service")
	errKeyRefused     = errors.New("the KDC rejected the key")
	errTGTRefused     = errors.New("the KDC rejected the ticket-granting ticket")
	errMalformed      = errors.New("malformed")
)

// recoverPanic runs a library call on untrusted input, and converts any panic or error to errMalformed. The
// library panics on some inputs, and its errors can contain key material.
func recoverPanic(parse func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errMalformed
		}
	}()
	if parse() != nil {
		return errMalformed
	}
	return nil
}

// explainKRBError converts the KDC's error reply to a ticket request into an Error with a hint.
func explainKRBError(r *krbError, client, service principal) *Error {
	switch r.Code {
	case errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN:
		return loginErrorf("the KDC does not know %s; specify another principal with --kerberos-principal, or use a newer keytab", client)
	case errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN:
		if service.isTGS() {
			return loginErrorf("the KDC does not know %s, so the realms share no trust; check --kerberos-server-realm and krb5.conf", service)
		}
		return unknownServiceError(service.String())
	case errorcode.KDC_ERR_PREAUTH_FAILED:
		return staleKeytabError(client)
	case errorcode.KDC_ERR_CLIENT_REVOKED, errorcode.KDC_ERR_NAME_EXP, errorcode.KDC_ERR_KEY_EXPIRED:
		return loginErrorf("the account or password of %s is locked or has expired; ask the administrator of the realm", client)
	case errorcode.KRB_AP_ERR_TKT_EXPIRED:
		return loginErrorf("the ticket of %s has expired by the KDC's clock; run kinit", client)
	case errorcode.KRB_AP_ERR_SKEW, errorcode.KRB_AP_ERR_TKT_NYV:
		return clockSkewError(r.Time)
	case errorcode.KDC_ERR_ETYPE_NOSUPP:
		return loginErrorf("%s and %s share no allowed encryption type; give both AES keys, since RC4 and DES session keys are not supported", client, service)
	case errorcode.KDC_ERR_NEVER_VALID:
		if time.Since(r.Time).Abs() > defaultSkew {
			return clockSkewError(r.Time)
		}
	}

	return loginErrorf("the KDC denied %s a ticket for %s with error %d (%.200q); see the KDC's log", client, service, r.Code, cmp.Or(r.Text, errorcode.Lookup(r.Code)))
}

// rejectsTGT reports whether the error is about the ticket-granting ticket presented, rather than the
// ticket requested.
func (e *krbError) rejectsTGT() bool {
	return e.Code == errorcode.KDC_ERR_TGT_REVOKED || (e.Code >= errorcode.KRB_AP_ERR_BAD_INTEGRITY && e.Code <= errorcode.KRB_AP_ERR_NOKEY) ||
		e.Code == errorcode.KRB_ERR_GENERIC
}

func unknownServiceError(names string) *Error {
	return loginErrorf("the KDC does not know the service %s; specify the servers' principal with --kerberos-service NAME or NAME/HOST@REALM", names).withCause(errUnknownService)
}

func staleKeytabError(client principal) *Error {
	return loginErrorf("the KDC does not accept the key of %s; the keytab is out of date, so export a new one", client).withCause(errKeyRefused)
}

// defaultSkew is the difference between clocks that Kerberos tolerates by default.
const defaultSkew = 5 * time.Minute

func clockSkewError(kdcTime time.Time) *Error {
	ahead := time.Since(kdcTime).Round(time.Second)
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	return loginErrorf("clock skew: this machine is %s %s the KDC; synchronize the clocks, for example with NTP", ahead.Abs(), direction)
}
