package target

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops"
)

// schemeKerberos is the scheme of --auth that logs in with a ticket cache or a keytab.
const schemeKerberos = "kerberos"

// KerberosLogin builds the Kerberos login from a context's identities and settings. It returns nil if auth
// contains neither kerberos nor kerberos:@KEYTAB. If it contains both, the ticket cache is tried first.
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
		Keytab:       keytab,
		CacheFirst:   cache && keytab != "",
		Cache:        k.Cache,
		Principal:    k.Principal,
		Config:       k.Krb5Conf,
		Service:      k.Service,
		ServerRealm:  k.ServerRealm,
		Canonicalize: k.Canonicalize,
	}
}

// checkKerberos rejects multiple keytabs, and Kerberos combined with a SASL password.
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
		return &failure.UsageError{Reason: "--auth: a session can have only one SASL identity: specify one keytab, the ticket cache, or sasl"}
	}
	return nil
}
