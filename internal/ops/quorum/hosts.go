package quorum

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
)

// Hosts maps host names to IP addresses. Names without an entry are compared as text.
type Hosts map[string][]netip.Addr

// LookUp finds the addresses of a host name.
type LookUp func(ctx context.Context, host string) ([]netip.Addr, error)

// Resolve looks up names concurrently. It omits the names that fail to resolve.
func Resolve(ctx context.Context, lookUp LookUp, names []string) Hosts {
	all := make(Hosts)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if _, err := netip.ParseAddr(name); err == nil || name == "" {
			continue
		}

		wg.Go(func() {
			found, err := lookUp(ctx, name)
			if err != nil {
				return
			}

			ips := make([]netip.Addr, len(found))
			for i, ip := range found {
				ips[i] = ip.Unmap()
			}
			slices.SortFunc(ips, netip.Addr.Compare)

			mu.Lock()
			defer mu.Unlock()
			all[name] = slices.Compact(ips)
		})
	}
	wg.Wait()
	return all
}

// Machines returns one address for each machine behind a host name. It uses only the IPv4 addresses if there
// are any, because the IPv6 addresses usually belong to the same machines.
func (h Hosts) Machines(host string) []netip.Addr {
	ips := h.addresses(host)
	return slices.DeleteFunc(slices.Clone(ips), func(ip netip.Addr) bool { return ip.Is4() != ips[0].Is4() })
}

func (h Hosts) addresses(host string) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}
	}
	if len(h[host]) == 0 && strings.EqualFold(host, "localhost") {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	}
	return h[host]
}

// Same reports whether two names refer to the same host.
func (h Hosts) Same(a, b string) bool {
	ofA, ofB := h.addresses(a), h.addresses(b)
	if len(ofA) > 0 && len(ofB) > 0 {
		return slices.ContainsFunc(ofA, func(ip netip.Addr) bool { return slices.Contains(ofB, ip) })
	}
	a, b = strings.ToLower(strings.TrimSuffix(a, "."))+".", strings.ToLower(strings.TrimSuffix(b, "."))+"."
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) // a DNS search domain may complete the shorter name
}

// SameAddress reports whether two HOST:PORT addresses refer to the same endpoint.
func (h Hosts) SameAddress(a, b string) bool {
	hostA, portA := SplitHostPorts(a)
	hostB, portB := SplitHostPorts(b)
	return portA == portB && h.Same(hostA, hostB)
}

// Match is the result of comparing two members' addresses.
type Match int

// Values of Match, from worst to best.
const (
	Different Match = iota
	Possible        // the ports match, but one host is a wildcard address
	Equal
)

// ComparePeers compares two peer addresses from server.N lines. Each has the form
// HOST:QUORUM_PORT:ELECTION_PORT and may list alternatives separated by "|". It returns the best match of any
// pair.
func (h Hosts) ComparePeers(a, b string) Match {
	best := Different
	for one := range strings.SplitSeq(a, "|") {
		for other := range strings.SplitSeq(b, "|") {
			hostA, portsA := SplitHostPorts(one)
			hostB, portsB := SplitHostPorts(other)
			switch {
			case portsA != portsB:
			case IsWildcard(hostA) || IsWildcard(hostB):
				best = Possible
			case h.Same(hostA, hostB):
				return Equal
			}
		}
	}
	return best
}

// SplitHostPorts separates the host from the ports that follow it. Given several addresses joined by "|", it uses the
// first.
func SplitHostPorts(address string) (host, ports string) {
	address, _, _ = strings.Cut(address, "|")
	if rest, ok := strings.CutPrefix(address, "["); ok {
		host, ports, _ = strings.Cut(rest, "]:")
		return host, ports
	}
	host, ports, _ = strings.Cut(address, ":")
	return host, ports
}

// IsWildcard reports whether host is empty or an unspecified address, such as 0.0.0.0.
func IsWildcard(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || (err == nil && ip.IsUnspecified())
}

// ClientAddress returns a member's client address, given the peer and client parts of its server.N
// configuration line. It returns "" if the address cannot be determined. secure selects the TLS port.
func ClientAddress(peer, client string, secure bool) string {
	address, withTLS, _ := strings.Cut(client, ";")
	if secure {
		address = withTLS
	}

	host, port := "", address
	if colon := strings.LastIndexByte(address, ':'); colon >= 0 {
		host, port = strings.Trim(address[:colon], "[]"), address[colon+1:]
	}
	if IsWildcard(host) {
		host, _ = SplitHostPorts(peer)
	}

	if port == "" || IsWildcard(host) {
		return ""
	}
	return net.JoinHostPort(host, port)
}
