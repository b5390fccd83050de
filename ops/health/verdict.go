package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Level is the severity of a problem. Higher is worse.
type Level int

// The levels.
const (
	Healthy  Level = iota
	Degraded       // the ensemble serves, and something is wrong with it
	Down           // clients cannot rely on it
)

// String returns the level as people read it.
func (l Level) String() string { return [...]string{"healthy", "degraded", "down"}[l] }

// Trouble is one thing that is wrong.
type Trouble struct {
	Level  Level
	Server string // its address, or "" for the whole ensemble
	What   string
}

// Verdict is the state of an ensemble.
type Verdict struct {
	Level    Level     // that of the worst trouble
	Troubles []Trouble // the worst first
}

// Judge judges a sample. Two leaders appear briefly at each change of leader, and longer if the old one is cut
// off. They are a problem only if both could open a session, and the earlier sample shows the same. earlier
// may be nil.
func Judge(s, earlier *Sample) Verdict {
	var all []Trouble
	add := func(level Level, server, format string, args ...any) {
		all = append(all, Trouble{level, server, fmt.Sprintf(format, args...)})
	}
	serving := s.serving()
	switch {
	case len(serving) == 0 && slices.ContainsFunc(s.Servers, func(x Server) bool { return errors.Is(x.Err, ops.ErrNoQuorum) }):
		add(Down, "", "the servers that run have found no quorum")
	case len(serving) == 0:
		add(Down, "", "no server serves")
	}
	for _, x := range s.Servers {
		if x.Err != nil {
			add(Degraded, x.Address, "%v", x.Err)
		} else if x.Role == ReadOnly {
			add(Degraded, x.Address, "it has lost the quorum and serves reads alone")
		}
	}
	if apart := s.apart(); apart != "" {
		add(Down, "", "%s", apart)
	}
	if leaders := s.Leaders(); len(leaders) > 1 && earlier != nil && slices.Equal(leaders, earlier.Leaders()) {
		add(Down, "", "%s each lead an ensemble", strings.Join(leaders, " and "))
	}
	for _, x := range serving {
		if synced, voters, known := x.quorum(); known && synced < voters {
			text := "%d of %d voting servers are in sync"
			if synced == voters/2+1 {
				text += ": writes stop if one more is lost"
			}
			add(Degraded, "", text, synced, voters)
		}
	}
	slices.SortStableFunc(all, func(a, b Trouble) int { return int(b.Level - a.Level) })
	v := Verdict{Troubles: all}
	if len(all) > 0 {
		v.Level = all[0].Level
	}
	return v
}

// Unasked returns how many servers the ensemble has besides those that were asked.
func (s *Sample) Unasked() int {
	most := 0
	for _, x := range s.Servers {
		if x.Members != nil {
			most = max(most, len(x.Members.Servers))
		}
	}
	return max(0, most-len(s.Servers))
}

// Leaders returns the addresses of the servers that report being the leader and accept sessions.
func (s *Sample) Leaders() []string {
	var all []string
	for _, x := range s.serving() {
		if x.Role == Leader {
			all = append(all, x.Address)
		}
	}
	return all
}

// serving returns the servers that open sessions.
func (s *Sample) serving() []Server {
	return slices.DeleteFunc(slices.Clone(s.Servers), func(x Server) bool { return x.Err != nil })
}

// apart says why the servers are not one ensemble, or "".
func (s *Sample) apart() string {
	var alone []string
	for _, x := range s.Servers {
		if x.Role == Standalone {
			alone = append(alone, x.Address)
		}
	}
	if len(alone) == 0 || len(s.serving()) < 2 {
		return ""
	}
	return strings.Join(alone, " and ") + " standalone: the servers are not one ensemble, and each has its own znodes"
}

// quorum returns the number of voters in sync with the leader, and of all voters. Only the leader's mntr has
// them.
func (s *Server) quorum() (synced, voters int, known bool) {
	followers, told := s.Metrics[SyncedFollowers]
	if s.Role != Leader || !told || s.Members == nil {
		return 0, 0, false
	}
	return int(followers) + 1, s.Members.Voters(), true
}
