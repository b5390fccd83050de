package kerberos

import (
	"os"
	"strings"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// principal is a Kerberos identity, written NAME@REALM.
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

// tgsPrincipal returns the ticket-granting service principal krbtgt/realm@issuingRealm. The realms differ for
// cross-realm tickets.
func tgsPrincipal(realm, issuingRealm string) principal {
	return principal{"krbtgt/" + realm, issuingRealm}
}

func (p principal) isTGS() bool { return strings.HasPrefix(p.Name, "krbtgt/") }

func (p principal) String() string { return strings.TrimSuffix(p.Name+"@"+p.Realm, "@") }

// matches reports whether other matches p. An empty name or realm in p matches anything.
func (p principal) matches(other principal) bool {
	return (p.Name == "" || p.Name == other.Name || p.matchesLocalHost(other.Name)) && (p.Realm == "" || p.Realm == other.Realm)
}

func (p principal) wireName() types.PrincipalName {
	if p.isTGS() {
		return types.NewPrincipalName(nametype.KRB_NT_SRV_INST, p.Name)
	}
	return types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, p.Name)
}

// wireServiceName is like wireName, but gives SERVICE/HOST names the host-based name type, which KDCs require
// for referrals.
func (p principal) wireServiceName() types.PrincipalName {
	if strings.Count(p.Name, "/") == 1 {
		return types.NewPrincipalName(nametype.KRB_NT_SRV_HST, p.Name)
	}
	return p.wireName()
}

// matchesLocalHost reports whether p is NAME/_HOST and name is NAME/ followed by the local host name, with or
// without a domain.
func (p principal) matchesLocalHost(name string) bool {
	service, isPattern := strings.CutSuffix(p.Name, "/_HOST")
	if !isPattern {
		return false
	}
	host, _ := os.Hostname() // "" matches no host
	return strings.HasPrefix(name+".", service+"/"+normalizeHost(host)+".")
}
