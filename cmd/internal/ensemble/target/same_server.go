package target

import (
	"context"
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
	return slices.ContainsFunc(a, func(x string) bool {
		return slices.ContainsFunc(b, func(y string) bool { return sameServer(ctx, x, y) })
	})
}

func sameServer(ctx context.Context, a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	if errA != nil || errB != nil || portA != portB {
		return false
	}
	if strings.EqualFold(strings.TrimSuffix(hostA, "."), strings.TrimSuffix(hostB, ".")) {
		return true
	}

	// A name that does not resolve has no addresses to match.
	ipsA, _ := dns.Resolve(ctx, hostA)
	ipsB, _ := dns.Resolve(ctx, hostB)
	return slices.ContainsFunc(ipsA, func(ip netip.Addr) bool { return slices.Contains(ipsB, ip) })
}
