package target

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/sys/dns"
)

// lookupTimeout limits the name lookups for one comparison, during which the shell does not respond.
const lookupTimeout = 2 * time.Second

// shareServer reports whether two server lists have a server in common, by name or by IP
// address. The result depends on DNS, so it may add safeguards but must not decide who receives credentials.
func shareServer(a, b []string) bool {
	if slices.ContainsFunc(a, func(server string) bool { return slices.Contains(b, server) }) {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	// An SRV address that does not resolve has no servers to match.
	a, _ = dns.ResolveServers(ctx, a)
	b, _ = dns.ResolveServers(ctx, b)

	anyFamily := func(netip.Addr) bool { return true }
	ofB := addressesOf(ctx, b, anyFamily)
	for address := range addressesOf(ctx, a, anyFamily) {
		if ofB[address] {
			return true
		}
	}
	return false
}

// equalServers reports whether each server of one list is in the other, by name or by IP address. Like
// [shareServer], it depends on DNS.
func equalServers(a, b []string) bool {
	if slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b))) {
		return true
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	a, errA := dns.ResolveServers(ctx, a)
	b, errB := dns.ResolveServers(ctx, b)
	if errA != nil || errB != nil {
		return false
	}

	// Several addresses of a name are several servers, except that one server may have both an IPv4 and an IPv6 address.
	equalIn := func(family func(netip.Addr) bool) bool {
		return maps.Equal(addressesOf(ctx, a, family), addressesOf(ctx, b, family))
	}
	return equalIn(netip.Addr.Is4) || equalIn(netip.Addr.Is6)
}

// addressesOf returns the set of the servers' addresses. Of a host with addresses in both families, it uses only
// those in the preferred one. A host that does not resolve keeps its name.
func addressesOf(ctx context.Context, servers []string, isPreferred func(netip.Addr) bool) map[string]bool {
	set := map[string]bool{}
	for _, server := range servers {
		host, port, _ := net.SplitHostPort(server) // ops.ParseServers has checked the syntax
		ips, _ := dns.Resolve(ctx, host)
		if len(ips) == 0 {
			set[net.JoinHostPort(strings.ToLower(strings.TrimSuffix(host, ".")), port)] = true
		}

		hasPreferred := slices.ContainsFunc(ips, isPreferred)
		for _, ip := range ips {
			if isPreferred(ip) || !hasPreferred {
				set[net.JoinHostPort(ip.String(), port)] = true
			}
		}
	}
	return set
}
