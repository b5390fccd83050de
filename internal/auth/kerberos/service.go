package kerberos

import (
	"cmp"
	"context"
	"iter"
	"net"
	"os"
	"slices"
	"strings"
)

// Server is a ZooKeeper server.
type Server struct {
	Host string // host name from the connection string
	IP   string // the address in use; one name may stand for several servers
}

// servicePrincipals yields the candidate principals of a server, most likely first. The boolean is true if
// the principal comes from DNS canonicalization, and so may differ between the host's IP addresses.
func (s Settings) servicePrincipals(ctx context.Context, p profile, server Server, clientRealm string) iter.Seq2[principal, bool] {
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

		var tried []string
		for _, canonical := range s.canonicalizeOrder(p) {
			hosts := p.withDomain(normalizeHost(server.Host))
			if canonical {
				hosts = []string{cmp.Or(canonicalHost(ctx, server, s.Canonicalize != nil || !p.isOff("rdns")), hosts[0])}
			}
			for _, host := range hosts {
				if !slices.Contains(tried, host) && !yield(at(host), canonical) {
					return
				}
				tried = append(tried, host)
			}
		}
	}
}

// withDomain returns the names to try for a host. An unqualified name is followed by its qualified form,
// using qualify_shortname or else the resolver's first search domain.
func (p profile) withDomain(host string) []string {
	if strings.ContainsAny(host, ".:") {
		return []string{host}
	}

	domain := p.setting("qualify_shortname")
	if len(p.values("libdefaults", "qualify_shortname")) == 0 {
		resolver, _ := readFile("/etc/resolv.conf") // without it there is no search domain
		domain = cmp.Or(firstWord(os.Getenv("LOCALDOMAIN")), searchDomain(string(resolver)))
	}
	domain = normalizeHost(domain)

	if domain == "" {
		return []string{host}
	}
	return []string{host, host + "." + domain}
}

// searchDomain returns the first search domain in the text of resolv.conf.
func searchDomain(text string) (domain string) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && (words[0] == "search" || words[0] == "domain") {
			domain = words[1]
		}
	}
	return domain
}

// canonicalizeOrder returns the forms of a host name to try, in order: true for the canonical name and false
// for the name as given.
func (s Settings) canonicalizeOrder(p profile) []bool {
	canonical, set := p.boolSetting("dns_canonicalize_hostname")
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

// canonicalHost returns the server's canonical host name, or "". If reverse is true, it first tries a reverse
// DNS lookup, as Java does. It falls back to the CNAME target.
func canonicalHost(ctx context.Context, server Server, reverse bool) string {
	if reverse {
		if names, _ := net.DefaultResolver.LookupAddr(ctx, server.IP); len(names) > 0 {
			return normalizeHost(names[0])
		}
	}
	if net.ParseIP(server.Host) != nil {
		return ""
	}
	name, _ := net.DefaultResolver.LookupCNAME(ctx, server.Host) // "" after a failure
	return normalizeHost(name)
}

func normalizeHost(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
