package health

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops/internal/quorum"
)

// origin says why an address is asked.
type origin struct {
	name       string // the configured address, if this is one of its several IP addresses
	discovered bool   // the list of members gave the address, or its host
	member     int64  // the member that was discovered
	guessed    bool   // the list has no port for it, so it got that of another server
}

const (
	// lookUpTime limits the look-up of names. A name that takes longer is asked and compared as it is.
	lookUpTime = time.Second
	// maxDiscovered is the number of server ids that Apache ZooKeeper can tell apart in its sessions.
	maxDiscovered = 256
)

// resolve adds the addresses of hosts to those that the Monitor knows.
func (m *Monitor) resolve(ctx context.Context, names []string) {
	ctx, cancel := context.WithTimeout(ctx, min(lookUpTime, m.cfg.Ensemble.ConnectTimeout/4))
	defer cancel()
	hosts := make(quorum.Hosts)
	maps.Copy(hosts, m.next.hosts)
	maps.Copy(hosts, quorum.Resolve(ctx, m.lookUp, names))
	m.next.hosts = hosts
	for _, name := range names {
		m.names[name] = true
	}
}

// buildTargets makes a target of each configured address, or of each IP address of a name that has several. It keeps
// the targets that exist.
func (m *Monitor) buildTargets(ctx context.Context) {
	var names []string
	for _, address := range m.cfg.Ensemble.Servers {
		host, _ := quorum.Split(address)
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
	for _, address := range m.cfg.Ensemble.Servers {
		host, port := quorum.Split(address)
		machines := m.next.hosts.Machines(host)
		if len(machines) < 2 {
			add(address, origin{})
			continue
		}
		for _, ip := range machines {
			add(net.JoinHostPort(ip.String(), port), origin{name: address})
		}
	}
	m.next.named = m.distinctAddresses()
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
	return slices.ContainsFunc(targets, func(t *target) bool { return m.next.hosts.SameAddress(t.address, address) })
}

func (m *Monitor) newTarget(address string, from origin) *target {
	t := &target{cfg: &m.cfg, address: address, origin: from, tls: m.cfg.Ensemble.TLS}
	if t.tls != nil && t.tls.ServerName == "" && from.name != "" { // the certificate is for the name
		named := *t.tls
		named.ServerName, _ = quorum.Split(from.name)
		t.tls = &named
	}
	return t
}

// resolveMembers looks up the hosts of the members, if names have to be compared that are spelled differently.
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
		needed = needed || !first.same(x.Members, m.next.hosts)
		for _, member := range x.Members.Servers[:min(len(x.Members.Servers), maxDiscovered)] {
			if host, _ := quorum.Split(member.Peer); !m.names[host] {
				names = append(names, host)
			}
		}
	}
	if needed && len(names) > 0 {
		m.resolve(ctx, names)
	}
	s.reach = m.next.reach
}

// discover returns targets for the members that are not asked at their own address yet.
func (m *Monitor) discover(s *Sample) []*target {
	p := s.Picture()
	if p.Members == nil {
		return nil
	}
	var found []*target
	for _, member := range p.Members.Servers[:min(len(p.Members.Servers), maxDiscovered)] {
		from := origin{discovered: true, member: member.ID}
		address := quorum.ClientAddress(member.Peer, member.Client, s.reach.secure)
		if host := p.Members.ownHost(member, s.reach.hosts); address == "" && host != "" {
			address, from.guessed = net.JoinHostPort(host, p.usualPort()), true
		}
		if address != "" && !m.hasTarget(m.targets, address) {
			found = append(found, m.newTarget(address, from))
		}
	}
	return found
}

// usualPort returns the port for clients of the first member that serves. With clientPort in zoo.cfg, the list
// of members has none.
func (p *Picture) usualPort() string {
	key := "clientPort"
	if p.reach.secure {
		key = "secureClientPort"
	}
	x := p.Servers[slices.IndexFunc(p.Servers, func(x Server) bool { return x.Err == nil && !p.isOfOtherEnsemble(&x) })]
	_, port := quorum.Split(x.Address)
	if own := x.Conf[key]; own != "" && own != "-1" {
		return own
	}
	return port
}
