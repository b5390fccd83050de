package cli

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/kerberos"
	"github.com/zooctl/zooctl/ops"
)

// schemeKerberos is the scheme of --auth that logs in with a ticket cache or a keytab.
const schemeKerberos = "kerberos"

// kerberosFlags are the flags about Kerberos.
type kerberosFlags struct {
	config.Kerberos
	canonicalize bool
}

func (f *kerberosFlags) flags(flags *pflag.FlagSet) {
	flags.StringVar(&f.Principal, "kerberos-principal", f.Principal, "log in as `PRINCIPAL`, instead of that of the ticket cache or the first of the keytab")
	flags.StringVar(&f.Service, "kerberos-service", f.Service, "the servers' service `NAME` instead of zookeeper, or their whole principal NAME/HOST@REALM")
	flags.StringVar(&f.ServerRealm, "kerberos-server-realm", f.ServerRealm, "the servers' `REALM`, if it is not the client's")
	flags.BoolVar(&f.canonicalize, "kerberos-canonicalize", f.canonicalize, "put the canonical name of a server's host into its principal; =false: the name as given")
	spec.FileVar(flags, &f.Krb5Conf, "kerberos-config", f.Krb5Conf, "read `FILE` instead of KRB5_CONFIG or /etc/krb5.conf")
	spec.FileVar(flags, &f.Cache, "kerberos-cache", f.Cache, "use the ticket cache `FILE` instead of KRB5CCNAME or the user's")
}

// KerberosLogin returns the login that the identities and settings of a context describe, or nil if no identity
// is kerberos or kerberos:@KEYTAB. With both, the ticket cache goes first.
func KerberosLogin(auth []string, k config.Kerberos) *ops.Kerberos {
	var cache bool
	var keytab string
	for _, value := range auth {
		if file, ok := strings.CutPrefix(value, schemeKerberos+":@"); ok {
			keytab = file
		}
		cache = cache || value == schemeKerberos
	}
	if !cache && keytab == "" {
		return nil
	}
	return &ops.Kerberos{
		Keytab: keytab, CacheFirst: cache && keytab != "", Cache: k.Cache, Principal: k.Principal, Config: k.Krb5Conf,
		Service: k.Service, ServerRealm: k.ServerRealm, Canonicalize: k.Canonicalize,
	}
}

// kerberosConfig returns the Kerberos login of a target, or nil.
func (a *App) kerberosConfig(t *Target) (*ops.Kerberos, error) {
	if login := KerberosLogin(t.access.Auth, t.access.Kerberos); login != nil {
		return login, checkKerberos(t.access.Auth)
	}
	for _, flag := range slices.Sorted(maps.Keys(givenFlags(a.Line.flags))) {
		if strings.HasPrefix(flag, "kerberos-") && a.Line.flagsFor.Count() == 0 {
			a.Notice("--" + flag + " has no effect without --auth kerberos or --auth kerberos:@KEYTAB")
		}
	}
	return nil, nil
}

// checkKerberos refuses identities that cannot be used together with Kerberos.
func checkKerberos(auth []string) error {
	var keytabs, passwords int
	for _, value := range auth {
		if strings.HasPrefix(value, schemeKerberos+":") {
			keytabs++
		}
		if scheme, _, _ := strings.Cut(value, ":"); scheme == ops.SchemeSASL {
			passwords++
		}
	}
	if keytabs > 1 || passwords > 0 {
		return &UsageError{Reason: "--auth: a session has one SASL identity: give one keytab, the ticket cache, or sasl"}
	}
	return nil
}

// kerberosCode returns the exit code of a failed login.
func kerberosCode(err *kerberos.Error) int {
	switch {
	case err.NoKDC:
		return exit.Unavailable
	case errors.Is(err, fs.ErrNotExist):
		return exit.NotFound
	}
	return exit.NotAuthorized
}
