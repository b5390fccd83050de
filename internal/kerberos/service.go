package kerberos

import (
	"cmp"
	"context"
	"iter"
	"net"
	"strings"
)

// Server is a ZooKeeper server.
type Server struct {
	Host string // as the user has named it
	IP   string // the address in use; one name may stand for several servers
}

// principals yields the principals that the server may have, the likeliest first. The boolean says whether the
// principal depends on the address.
func (s Settings) principals(ctx context.Context, p profile, server Server, clientRealm string) iter.Seq2[principal, bool] {
	pattern := parsePrincipal(cmp.Or(s.Service, "zookeeper"))
	if !strings.ContainsAny(s.Service, "/@") {
		pattern.Name += "/_HOST"
	}
	at := func(host string) principal {
		name := strings.Replace(pattern.Name, "/_HOST", "/"+host, 1)
		_, instance, _ := strings.Cut(name, "/")
		return principal{name, cmp.Or(pattern.Realm, s.ServerRealm, p.realmOf(instance), clientRealm)}
	}
	return func(yield func(principal, bool) bool) {
		if !strings.Contains(pattern.Name, "/_HOST") {
			yield(at(""), false)
			return
		}
		last := ""
		for _, canonical := range s.spellings(p) {
			host := normalHost(server.Host)
			if canonical {
				host = cmp.Or(canonicalHost(ctx, server, s.Canonicalize != nil || !p.isOff("rdns")), host)
			}
			if host != last && !yield(at(host), canonical) {
				return
			}
			last = host
		}
	}
}

// spellings returns the forms of a host name to try: true is the canonical one, false the given one.
func (s Settings) spellings(p profile) []bool {
	canonical, set := p.flag("dns_canonicalize_hostname")
	switch {
	case s.Canonicalize != nil:
		return []bool{*s.Canonicalize}
	case !set:
		return []bool{false, true}
	case canonical:
		return []bool{true, false}
	}
	return []bool{false}
}

// canonicalHost returns the name of the server's address, as Java does, or else the target of its alias, or "".
func canonicalHost(ctx context.Context, server Server, reverse bool) string {
	if reverse {
		if names, _ := net.DefaultResolver.LookupAddr(ctx, server.IP); len(names) > 0 {
			return normalHost(names[0])
		}
	}
	if net.ParseIP(server.Host) != nil {
		return ""
	}
	name, _ := net.DefaultResolver.LookupCNAME(ctx, server.Host) // "" after a failure
	return normalHost(name)
}

func normalHost(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
