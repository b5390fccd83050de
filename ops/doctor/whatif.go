package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/ops/health"
)

// Loss is what follows from the loss of servers.
type Loss struct {
	Lost     []string `json:"lost"`
	Voters   int      `json:"voters"`            // voters in the ensemble
	Left     int      `json:"left"`              // remaining voters that are in sync
	Serves   bool     `json:"serves"`            // a majority of them is left
	Spare    int      `json:"spare"`             // how many more can be lost then
	Elects   bool     `json:"elects"`            // the leader is lost
	Moving   int      `json:"moving"`            // clients that have to connect to another server
	Stay     int      `json:"stay"`              // clients of the other servers
	Assumed  bool     `json:"assumed,omitempty"` // the servers do not list the members, so Voters counts the named ones
	Expiring []string `json:"expiring,omitempty"`
}

// ErrNoSuchServer means that a named server, or the size of the ensemble, is unknown.
var ErrNoSuchServer = errors.New("no such server")

// Lost says what would follow if servers were lost: "leader", or addresses, hosts or numbers of servers,
// separated by commas.
func (s *Servers) Lost(names string) (*Loss, error) {
	lost := make(map[string]bool)
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(s.Sample.Servers, func(x health.Server) bool { return x.Err == nil && named(&x, name) })
		if i < 0 {
			return nil, fmt.Errorf("%w that serves: %q", ErrNoSuchServer, name)
		}
		lost[s.Sample.Servers[i].Address] = true
	}
	l := &Loss{}
	l.Left, l.Voters = s.quorum()
	if l.Voters == 0 {
		l.Assumed = true
		l.Left, l.Voters = s.namedVoters()
	}
	clients := s.clients()
	longest := slices.MaxFunc(s.Sample.Servers, func(a, b health.Server) int { return cmp.Compare(syncTime(&a), syncTime(&b)) })
	for _, x := range s.Sample.Servers {
		switch {
		case x.Err != nil:
		case !lost[x.Address]:
			l.Stay += len(clients[x.Address])
		default:
			l.Lost = append(l.Lost, x.Address)
			l.Moving += len(clients[x.Address])
			l.Elects = l.Elects || x.Role == health.Leader
			if x.Role != health.Observer {
				l.Left--
			}
		}
	}
	l.Serves = l.Left > l.Voters/2
	l.Spare = max(0, l.Left-l.Voters/2-1)
	for _, x := range s.Sample.Servers {
		for _, c := range clients[x.Address] {
			if (l.Elects || lost[x.Address]) && c.Timeout > 0 && c.Timeout < syncTime(&longest) {
				l.Expiring = append(l.Expiring, c.Address)
			}
		}
	}
	return l, nil
}

// namedVoters counts the servers that were asked, except observers: those that serve, and all.
func (s *Servers) namedVoters() (serving, voters int) {
	for _, x := range s.Sample.Servers {
		if x.Role == health.Observer {
			continue
		}
		voters++
		if x.Err == nil {
			serving++
		}
	}
	return serving, voters
}

// named reports whether a user means a server by a name.
func named(x *health.Server, name string) bool {
	return name == "leader" && (x.Role == health.Leader || x.Role == health.Standalone) ||
		name == x.Address || name == host(x.Address) || x.ID != 0 && name == strconv.FormatInt(x.ID, 10)
}
