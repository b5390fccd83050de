package zoocfg

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/serverline"
)

// Member is one server of an ensemble.
type Member struct {
	ID             int
	Host           string
	Port, Election int      // quorum and election ports
	Client         *Address // client address, or nil if the server.N line has none
	Secure         *Address // TLS client address, or nil if the server.N line has none
	Observer       bool
}

// MaxID is the largest id of a server, as in Apache ZooKeeper with extendedTypesEnabled.
const MaxID = 254

var errServerID = fmt.Errorf("a server id must be a number from 1 to %d; renumber the server in its server.N line and its myid file", MaxID)

// validateMainFile validates the main file before other files are read.
func (p *parser) validateMainFile() error {
	c := &p.cfg
	switch {
	case c.DataDir == "":
		return errors.New("dataDir is not set")
	case c.TickTime <= 0:
		return p.errorAtKey("tickTime", errors.New("tickTime must be greater than 0"))
	case p.ports.client < 0 && p.clientHosts.host != "":
		return p.errorAtKey("clientPortAddress", errors.New("clientPortAddress is set but clientPort is not set"))
	case p.ports.secure < 0 && p.clientHosts.secureHost != "":
		return p.errorAtKey("secureClientPortAddress", errors.New("secureClientPortAddress is set but secureClientPort is not set"))
	}

	if p.ports.client >= 0 {
		c.Client = &Address{p.clientHosts.host, p.ports.client}
	}
	if p.ports.secure >= 0 {
		c.Secure = &Address{p.clientHosts.secureHost, p.ports.secure}
	}
	if strings.HasSuffix(p.metrics.class, ".PrometheusMetricsProvider") {
		c.Metrics = &Address{p.metrics.host, p.metrics.port}
	}
	return nil
}

// errorAtKey annotates err with the file and line of key.
func (p *parser) errorAtKey(key string, err error) error {
	return &Error{File: p.in.Name, Line: p.lineByKey[key], Reason: err.Error()}
}

// resolveSessionTimeouts sets and validates the session timeout bounds, which default to 2 and 20 ticks.
func (p *parser) resolveSessionTimeouts() error {
	bound := func(ms, ticks int) time.Duration {
		if ms == -1 {
			return time.Duration(ticks) * p.cfg.TickTime
		}
		return time.Duration(ms) * time.Millisecond
	}
	p.cfg.MinTimeout, p.cfg.MaxTimeout = bound(p.sessionTimeouts.min, 2), bound(p.sessionTimeouts.max, 20)

	if p.cfg.MinTimeout > p.cfg.MaxTimeout {
		return p.errorAtKey("minSessionTimeout", errors.New("minSessionTimeout must not be larger than maxSessionTimeout"))
	}
	if p.cfg.MinTimeout < 0 {
		return p.errorAtKey("minSessionTimeout", errors.New("minSessionTimeout must not be negative"))
	}
	return nil
}

// resolveMembers parses and validates the server.N lines, and identifies this server's line.
func (p *parser) resolveMembers() error {
	for _, prop := range p.memberLines {
		if !strings.HasPrefix(prop.Key, serverline.Prefix) {
			return p.errorAtMember(prop, errors.New("groups and weights of servers are not supported; a quorum is a majority"))
		}
		m, err := ParseMember(prop.Key, prop.Value)
		if err != nil {
			return p.errorAtMember(prop, err)
		}
		p.cfg.Members = append(p.cfg.Members, m)
	}
	slices.SortFunc(p.cfg.Members, func(a, b Member) int { return a.ID - b.ID })

	voters := 0
	for i, m := range p.cfg.Members {
		if i > 0 && p.cfg.Members[i-1].ID == m.ID {
			return fmt.Errorf("two servers have the id %d", m.ID)
		}
		if !m.Observer {
			voters++
		}
	}
	switch {
	case voters == 0 && !p.cfg.Standalone:
		return errors.New("standaloneEnabled is false, but no server is a voter")
	case voters <= 1 && voters < len(p.cfg.Members) && p.cfg.Standalone:
		return errors.New("observers need an ensemble: two voters or more, or standaloneEnabled=false")
	}

	if voters == 1 && p.cfg.Standalone {
		p.warnings = append(p.warnings, Warning{p.membersFile, p.memberLines[0].Line, "server.N is ignored, as in Apache ZooKeeper when there is only one: this is a standalone server"})
		p.cfg.Client = cmp.Or(p.cfg.Client, p.cfg.Members[0].Client)
		p.cfg.Secure = cmp.Or(p.cfg.Secure, p.cfg.Members[0].Secure)
		p.cfg.Members = nil
	}

	return p.findSelf()
}

// errorAtMember annotates err with the location and text of a member line.
func (p *parser) errorAtMember(prop Property, err error) error {
	return &Error{File: p.membersFile, Line: prop.Line, Reason: fmt.Sprintf("%s=%s: %v", prop.Key, prop.Value, err)}
}

// findSelf finds this server among the members.
func (p *parser) findSelf() error {
	c := &p.cfg
	if len(c.Members) == 0 {
		return p.requireClientPort()
	}

	switch {
	case c.InitLimit == 0:
		return errors.New("initLimit is not set")
	case c.SyncLimit == 0:
		return errors.New("syncLimit is not set")
	case c.ID == 0:
		return fmt.Errorf("the myid file is missing in %s: write the N of this server's server.N line to it, or pass --myid N", c.DataDir)
	}
	for _, key := range []string{"initLimit", "syncLimit"} {
		p.warn(p.lineByKey[key], "%s is ignored: %s", key, reasonQuorum)
	}

	i := slices.IndexFunc(c.Members, func(m Member) bool { return m.ID == c.ID })
	if i < 0 {
		return fmt.Errorf("this server's id is %d, but there is no server.%d", c.ID, c.ID)
	}
	me := &c.Members[i]
	if me.Observer != c.Observer {
		if _, ok := p.lineByKey["peerType"]; ok || me.Observer {
			p.warn(p.lineByKey["peerType"], "peerType contradicts server.%d, which is used", c.ID)
		}
		c.Observer = me.Observer
	}

	switch {
	case conflicts(c.Client, me.Client):
		return p.errorAtKey("clientPort", fmt.Errorf("the client address differs from the one in server.%d", c.ID))
	case conflicts(c.Secure, me.Secure):
		return p.errorAtKey("secureClientPort", fmt.Errorf("the TLS address differs from the one in server.%d", c.ID))
	}
	c.Client = cmp.Or(me.Client, c.Client)
	c.Secure = cmp.Or(me.Secure, c.Secure)

	return p.requireClientPort()
}

// conflicts reports whether an address that has its own keys contradicts the one in a server.N line. Either may be nil.
func conflicts(fromKeys, fromLine *Address) bool {
	if fromKeys == nil || fromLine == nil {
		return false
	}
	hasHost := fromKeys.Host != "" && !isWildcard(fromKeys.Host)
	return fromKeys.Port != fromLine.Port || (hasHost && fromKeys.Host != fromLine.Host)
}

func (p *parser) requireClientPort() error {
	if p.cfg.Client == nil && p.cfg.Secure == nil {
		return errors.New("neither clientPort nor secureClientPort is set")
	}
	return nil
}

// isWildcard reports whether host is the wildcard address.
func isWildcard(host string) bool { return host == "0.0.0.0" || host == "::" }

// ParseMember parses the value of a server line, HOST:PORT:ELECTION[:ROLE], optionally followed by
// ;[CLIENTHOST:]CLIENTPORT and ;[TLSHOST:]TLSPORT. The client address is empty if the server accepts only TLS. An IPv6
// address is in brackets. If | separates several addresses, the first is used.
func ParseMember(key, value string) (Member, error) {
	var m Member
	id, err := strconv.Atoi(strings.TrimPrefix(key, serverline.Prefix))
	if err != nil || id < 1 || id > MaxID {
		return m, errServerID
	}

	s, err := serverline.Parse(trimAround(trimAround(value, ";"), "|"))
	if err != nil {
		return m, err
	}

	peer := s.Peers[0]
	switch {
	case peer.Host == "":
		return m, serverline.ErrSyntax
	case peer.Port == 0, peer.Election == 0: // the other servers could not discover a random port
		return m, errors.New(`"0" is not a port`)
	}

	m = Member{ID: id, Host: peer.Host, Port: peer.Port, Election: peer.Election, Observer: peer.Observer}
	if s.Client != nil {
		m.Client = &Address{s.Client.Host, s.Client.Port}
	}
	if s.Secure != nil {
		m.Secure = &Address{s.Secure.Host, s.Secure.Port}
	}
	return m, nil
}

// trimAround removes the blanks around each part of a list.
func trimAround(list, separator string) string {
	parts := strings.Split(list, separator)
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return strings.Join(parts, separator)
}
