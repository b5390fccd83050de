package doctor

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/health"
)

const nameServer hints.Hint = "specify a server by its id, or as `zooctl health` shows it"

// The values of [Loss.Answer].
const (
	GoesOn     = "goes on"
	Stops      = "stops"
	CannotTell = "cannot tell"
)

// Loss is the predicted effect of losing some servers.
type Loss struct {
	Answer   string   `json:"answer"` // whether writes continue: GoesOn, Stops or CannotTell
	Why      string   `json:"why"`    // the vote count, or why votes could not be counted
	Lost     []string `json:"lost"`
	Voters   int      `json:"voters"`             // voters in the ensemble
	Left     int      `json:"left"`               // remaining voters that are in sync
	Serves   bool     `json:"serves"`             // a quorum is certain to be left
	Spare    int      `json:"spare"`              // how many more voters can then be lost, in the worst case
	Elects   bool     `json:"elects"`             // the leader is lost
	Moving   int      `json:"moving"`             // clients that have to connect to another server
	Stay     int      `json:"stay"`               // clients that stay connected to the remaining servers
	Assumed  bool     `json:"assumed,omitempty"`  // there is no member list, so Voters counts the queried servers
	Expiring []string `json:"expiring,omitempty"` // addresses of the clients whose sessions may expire

	// Unknown lists the JSON names of the fields whose values are uncertain. Those fields hold a lower bound,
	// and are null in JSON.
	Unknown []string `json:"unknown,omitempty"`
	// Gaps describes the servers that were not queried.
	Gaps []string `json:"gaps,omitempty"`
}

// MarshalJSON writes null for the fields that are not known.
func (l Loss) MarshalJSON() ([]byte, error) {
	type plain Loss
	field := func(name string, value any) any {
		if slices.Contains(l.Unknown, name) {
			return nil
		}
		return value
	}

	return json.Marshal(struct {
		plain

		Voters any `json:"voters"`
		Left   any `json:"left"`
		Spare  any `json:"spare"`
		Elects any `json:"elects"`
		Moving any `json:"moving"`
		Stay   any `json:"stay"`
	}{
		plain(l), field("voters", l.Voters), field("left", l.Left), field("spare", l.Spare),
		field("elects", l.Elects), field("moving", l.Moving), field("stay", l.Stay),
	})
}

func (l *Loss) markUnknownIf(unknown bool, fields ...string) {
	if unknown {
		l.Unknown = append(l.Unknown, fields...)
	}
}

// ErrNoSuchServer is returned by [Servers.Lost] if a name matches no server or refers to a load balancer.
var ErrNoSuchServer = errors.New("no such server")

// Lost predicts the effect of losing the named servers. names is a comma-separated list of addresses, hosts,
// server IDs or "leader". A host stands for all servers on it.
func (s *Servers) Lost(names string) (*Loss, error) {
	p := s.picture()
	l := &Loss{Lost: []string{}, Assumed: p.Assumed, Gaps: p.Gaps()}
	if p.Census == nil {
		l.Lost = strings.Split(names, ",")
		l.Answer, l.Why = s.predictWithoutVoteCount(p)
		l.markUnknownIf(true, "voters", "left", "spare", "elects", "moving", "stay", "expiring")
		return l, nil
	}

	v, err := findLostServers(p, names)
	if err != nil {
		return nil, err
	}

	l.Lost = v.names
	l.setVoteCounts(p.Census, p.Census.Lose(v.members, v.includesUnknownLeader))
	if doubt := s.voteCountCaveat(p); doubt != "" {
		l.Answer = CannotTell
		l.Why = doubt
		l.Serves = false
	}

	l.countClients(p, v)
	return l, nil
}

// predictWithoutVoteCount returns the prediction for an ensemble whose votes cannot be counted.
func (s *Servers) predictWithoutVoteCount(p *health.Picture) (answer, why string) {
	if s.Verdict.Level == health.Down && len(p.Serving()) == 0 && len(p.Servers) > 1 {
		return Stops, "they have stopped already: " + s.Verdict.Troubles[0].What
	}
	return CannotTell, s.voteCountCaveat(p)
}

// voteCountCaveat returns the reason why a vote count would be meaningless, or "".
func (s *Servers) voteCountCaveat(p *health.Picture) string {
	var what []string
	for _, t := range s.Verdict.Troubles {
		if t.Level == health.Down || len(p.Serving()) == 0 {
			what = append(what, strings.TrimPrefix(t.Server+": "+t.What, ": "))
		}
	}
	if len(what) > 0 {
		return strings.Join(what, "; ")
	}
	return p.Doubt()
}

// setVoteCounts fills in the vote counts and the answer from o, the state of the quorum after the loss.
func (l *Loss) setVoteCounts(c *quorum.Census, o quorum.Outcome) {
	l.Voters = len(c.Voters)
	l.Left = o.Left.Min
	l.Spare = o.Spare.Min
	l.Serves, l.Elects = o.Commits == quorum.Yes, o.Elects == quorum.Yes
	l.markUnknownIf(o.Left.Min != o.Left.Max, "left")
	l.markUnknownIf(o.Spare.Min != o.Spare.Max, "spare")
	l.markUnknownIf(o.Elects == quorum.CannotTell, "elects")

	left := fmt.Sprintf("%v of %d voting servers", o.Left, l.Voters)
	needed := fmt.Sprintf("it takes %d", l.Voters/2+1)
	if c.Weighted() {
		needed = "it takes most of the weight in most of the groups"
	}
	switch o.Commits {
	case quorum.Yes:
		l.Answer, l.Why = GoesOn, fmt.Sprintf("%s; the ensemble can lose %v more", left, o.Spare)
	case quorum.No:
		l.Answer, l.Why = Stops, fmt.Sprintf("%s would be left, and %s", left, needed)
	case quorum.CannotTell:
		l.Answer, l.Why = CannotTell, fmt.Sprintf("%s would be left, and %s", left, needed)
	}
}

// countClients counts the clients that would have to reconnect and the clients that would stay connected. It
// also lists the clients whose session timeout is too short to be sure of surviving the failover.
func (l *Loss) countClients(p *health.Picture, v *lostServers) {
	var longest time.Duration
	for _, x := range p.Servers {
		longest = max(longest, syncTimeout(&x))
	}

	movingUnknown, stayingUnknown := v.includesUnqueried, p.Unasked() > 0
	for _, x := range p.Servers {
		if x.Err != nil {
			continue
		}
		lost := v.addresses[x.Address]
		if slices.ContainsFunc(x.Unseen, func(u health.Unseen) bool { return u.What == "cons" }) {
			movingUnknown, stayingUnknown = movingUnknown || lost, stayingUnknown || !lost
		}

		for _, c := range clientsOf(p, &x) {
			if lost {
				l.Moving++
			} else {
				l.Stay++
			}
			if (l.Elects || lost) && c.Timeout > 0 && c.Timeout < longest {
				l.Expiring = append(l.Expiring, c.Address)
			}
		}
	}

	keepsLeader := !l.Elects && !slices.Contains(l.Unknown, "elects")
	l.markUnknownIf(movingUnknown, "moving")
	l.markUnknownIf(stayingUnknown, "stay")
	l.markUnknownIf(movingUnknown || (stayingUnknown && !keepsLeader) || (longest == 0 && l.Voters > 1), "expiring")
}

// lostServers is the set of servers whose loss is being simulated.
type lostServers struct {
	members               quorum.Set
	includesUnknownLeader bool            // includes the leader, whose identity is unknown
	addresses             map[string]bool // addresses of the lost servers that were queried
	includesUnqueried     bool            // some lost servers were not queried directly
	names                 []string
}

func findLostServers(p *health.Picture, names string) (*lostServers, error) {
	v := &lostServers{members: make(quorum.Set), addresses: make(map[string]bool)}
	for name := range strings.SplitSeq(names, ",") {
		asked := v.addQueried(p, name)
		missing := v.addFromMemberList(p, name)
		switch {
		case asked || missing:
		case name == "leader":
			v.includesUnknownLeader, v.includesUnqueried = true, true
			v.add("the leader")
		case slices.ContainsFunc(p.Servers, func(x health.Server) bool { return len(x.Behind) > 0 && matchesName(&x, name) }):
			return nil, fmt.Errorf("%w: %q resolves to several servers; specify one by its id", ErrNoSuchServer, name)
		default:
			return nil, fmt.Errorf("%w: %q; %s", ErrNoSuchServer, name, nameServer.With())
		}
	}
	return v, nil
}

func (s *lostServers) add(name string) {
	if !slices.Contains(s.names, name) {
		s.names = append(s.names, name)
	}
}

// addQueried adds the directly queried servers that match name.
func (s *lostServers) addQueried(p *health.Picture, name string) (found bool) {
	for _, x := range p.Servers {
		id, isMember := x.Member()
		if len(x.Behind) > 0 || (!isMember && x.Err != nil) || !matchesName(&x, name) {
			continue
		}
		found = true
		s.addresses[x.Address] = true
		s.add(x.Address)
		if isMember {
			s.members[id] = true
		}
	}
	return found
}

// addFromMemberList adds the servers that match name in the member list, which includes members that were not
// queried.
func (s *lostServers) addFromMemberList(p *health.Picture, name string) (found bool) {
	if p.Members == nil {
		return false
	}
	for _, m := range p.Members.Servers {
		peer, _ := quorum.SplitHostPorts(m.Peer)
		client := quorum.ClientAddress(m.Peer, m.Client, false)
		if name == "" || (name != strconv.FormatInt(m.ID, 10) && !sameHost(name, peer) && !sameAddress(name, client)) {
			continue
		}

		found = true
		i := slices.IndexFunc(p.Servers, func(x health.Server) bool { id, known := x.Member(); return known && id == m.ID })
		s.members[m.ID] = true
		if i < 0 {
			s.includesUnqueried = true
			s.add(quorum.FormatServerIDs([]int64{m.ID}))
			continue
		}
		s.addresses[p.Servers[i].Address] = true
		s.add(p.Servers[i].Address)
	}
	return found
}

// matchesName reports whether a user-supplied name refers to server x.
func matchesName(x *health.Server, name string) bool {
	if name == "leader" {
		return x.OnlyLeads() || (x.Err == nil && (x.Role == health.Leader || x.Role == health.Standalone))
	}
	isAddress := slices.ContainsFunc(append([]string{x.Address}, x.Aliases...), func(a string) bool { return sameAddress(name, a) || sameHost(name, host(a)) })
	return isAddress || (x.Err == nil && len(x.Behind) == 0 && name == strconv.FormatInt(x.ID, 10))
}

func sameAddress(name, address string) bool {
	nameHost, namePort, err := net.SplitHostPort(name)
	ownHost, ownPort := quorum.SplitHostPorts(address)
	return name == address || (err == nil && namePort == ownPort && sameHost(nameHost, ownHost))
}

// sameHost reports whether name and host denote the same host, without a DNS lookup. A bare number is a
// server ID, and the first part of an IP address does not count as a short host name.
func sameHost(name, host string) bool {
	var hosts quorum.Hosts
	_, err := strconv.Atoi(name)
	isID := err == nil
	alike := (len(hosts.Machines(name)) > 0) == (len(hosts.Machines(host)) > 0)
	return name == host || (!isID && alike && hosts.Same(name, host))
}
