package health

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/sys/dns"
)

// origin records where a target's address came from.
type origin struct {
	configuredAddress string // the configured host:port, if its host resolves to several IP addresses
	discovered        bool   // the address or its host came from the member list
	memberID          int64  // server ID of the member, if discovered is true
	portGuessed       bool   // the member list has no client port, so another server's port was assumed
	listsOnlyTLS      bool   // the guessed port is for plaintext, and the member list has only a TLS port
}

const (
	// lookupTimeout limits DNS lookups. A name that takes longer is dialled and compared unresolved.
	lookupTimeout = time.Second
	// maxDiscovered limits discovery to the number of server IDs that fit in the top byte of a session ID.
	maxDiscovered = 256
)

// resolve looks up host names and adds the results to the Monitor's cache.
func (m *Monitor) resolve(ctx context.Context, names []string) {
	ctx, cancel := context.WithTimeout(ctx, min(lookupTimeout, m.cfg.Ensemble.ConnectTimeout/4))
	defer cancel()
	hosts := make(quorum.Hosts)
	maps.Copy(hosts, m.nextRound.hosts)
	maps.Copy(hosts, quorum.Resolve(ctx, m.lookUp, names))
	m.nextRound.hosts = hosts
	for _, name := range names {
		m.resolvedHosts[name] = true
	}
}

// lookUpServers returns the configured addresses, or those in the current SRV records.
func (m *Monitor) lookUpServers(ctx context.Context, timeout time.Duration) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, min(timeout, m.cfg.Ensemble.ConnectTimeout))
	defer cancel()
	return dns.ResolveServers(ctx, m.cfg.Ensemble.Servers)
}

// buildTargets creates a target for each configured address, or for each IP address if a name resolves to
// several. Existing targets are reused.
func (m *Monitor) buildTargets(ctx context.Context) {
	var names []string
	for _, address := range m.servers {
		host, _ := quorum.SplitHostPorts(address)
		names = append(names, host)
	}
	m.resolve(ctx, names)

	old := m.targets
	m.targets = nil
	add := func(address string, from origin) {
		i := slices.IndexFunc(old, func(t *target) bool { return t.address == address && t.origin == from })
		if i < 0 {
			m.targets = append(m.targets, m.newTarget(address, from))
			return
		}
		m.targets = append(m.targets, old[i])
		old = slices.Delete(old, i, i+1)
	}

	for _, address := range m.servers {
		host, port := quorum.SplitHostPorts(address)
		machines := m.nextRound.hosts.Machines(host)
		if len(machines) < 2 {
			add(address, origin{})
			continue
		}
		for _, ip := range machines {
			add(net.JoinHostPort(ip.String(), port), origin{configuredAddress: address})
		}
	}
	m.nextRound.configuredCount = m.distinctAddresses()

	// Keep the discovered targets, and close the old targets that were not reused.
	for _, t := range slices.Clone(old) {
		if t.origin.discovered {
			add(t.address, t.origin)
		}
	}
	closeAll(old)
}

func (m *Monitor) distinctAddresses() int {
	n := 0
	for i, t := range m.targets {
		if !m.hasTarget(m.targets[:i], t.address) {
			n++
		}
	}
	return n
}

func (m *Monitor) hasTarget(targets []*target, address string) bool {
	return slices.ContainsFunc(targets, func(t *target) bool { return m.nextRound.hosts.SameAddress(t.address, address) })
}

func (m *Monitor) newTarget(address string, from origin) *target {
	t := &target{cfg: &m.cfg, address: address, origin: from, tls: m.cfg.Ensemble.TLS}
	// Verify the certificate against the name, not the IP address.
	if t.tls != nil && t.tls.ServerName == "" && from.configuredAddress != "" {
		named := *t.tls
		named.ServerName, _ = quorum.SplitHostPorts(from.configuredAddress)
		t.tls = &named
	}
	return t
}

// resolveMembers looks up the members' hosts if addresses need to be matched: with Config.Discover, after a
// failure, or when member lists differ.
func (m *Monitor) resolveMembers(ctx context.Context, s *Sample) {
	var names []string
	var first *Members
	needed := m.cfg.Discover
	for _, x := range s.Servers {
		needed = needed || x.Err != nil
		if x.Members == nil {
			continue
		}

		first = cmp.Or(first, x.Members)
		needed = needed || !first.equivalent(x.Members, m.nextRound.hosts)
		for _, member := range x.Members.Servers[:min(len(x.Members.Servers), maxDiscovered)] {
			if host, _ := quorum.SplitHostPorts(member.Peer); !m.resolvedHosts[host] {
				names = append(names, host)
			}
		}
	}

	if needed && len(names) > 0 {
		m.resolve(ctx, names)
	}
	s.addressing = m.nextRound.addressing
}

// discover returns new targets for the members that are not yet queried directly.
func (m *Monitor) discover(s *Sample) []*target {
	p := s.Picture()
	if p.Members == nil {
		return nil
	}

	var found []*target
	for _, member := range p.Members.Servers[:min(len(p.Members.Servers), maxDiscovered)] {
		from := origin{discovered: true, memberID: member.ID}
		address := quorum.ClientAddress(member.Peer, member.Client, s.addressing.secure)
		if host := p.Members.exclusiveHost(member, s.addressing.hosts); address == "" && host != "" {
			address, from.portGuessed = net.JoinHostPort(host, p.guessClientPort()), true
			from.listsOnlyTLS = !s.addressing.secure && strings.HasPrefix(member.Client, ";")
		}
		if address != "" && !m.hasTarget(m.targets, address) {
			found = append(found, m.newTarget(address, from))
		}
	}
	return found
}

// guessClientPort returns the client port of the first serving member, as a guess for the others. The member list
// contains no client ports if zoo.cfg sets clientPort.
func (p *Picture) guessClientPort() string {
	key := "clientPort"
	if p.addressing.secure {
		key = "secureClientPort"
	}
	x := p.Servers[slices.IndexFunc(p.Servers, func(x Server) bool { return x.Err == nil && !p.isOfOtherEnsemble(&x) })]
	_, port := quorum.SplitHostPorts(x.Address)
	if own := x.Conf[key]; own != "" && own != "-1" {
		return own
	}
	return port
}
