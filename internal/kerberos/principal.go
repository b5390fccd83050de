package kerberos

import (
	"strings"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// principal is a name in a realm.
type principal struct {
	Name  string // with slashes between its components
	Realm string
}

// parsePrincipal reads NAME[@REALM].
func parsePrincipal(text string) principal {
	at := strings.LastIndexByte(text, '@')
	if at < 0 {
		return principal{Name: text}
	}
	return principal{text[:at], text[at+1:]}
}

// tgs returns the service that issues the tickets of a realm, as another or the same realm knows it.
func tgs(realm, knownIn string) principal { return principal{"krbtgt/" + realm, knownIn} }

func (p principal) isTGS() bool { return strings.HasPrefix(p.Name, "krbtgt/") }

func (p principal) String() string { return strings.TrimSuffix(p.Name+"@"+p.Realm, "@") }

// matches reports whether other has the parts that p names.
func (p principal) matches(other principal) bool {
	return (p.Name == "" || p.Name == other.Name) && (p.Realm == "" || p.Realm == other.Realm)
}

func (p principal) wire() types.PrincipalName {
	if p.isTGS() {
		return types.NewPrincipalName(nametype.KRB_NT_SRV_INST, p.Name)
	}
	return types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, p.Name)
}
