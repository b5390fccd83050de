package health

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// Level is an ensemble's health, or the severity of a problem. Healthy, Degraded and Down are ordered from
// best to worst. Unknown is outside that order.
type Level int

// The levels. Their values are the exit codes of a Nagios plugin.
const (
	Healthy  Level = iota
	Degraded       // the ensemble is serving, but has a problem
	Down           // clients cannot rely on the ensemble
	Unknown        // no problem was found, but there is too little data to be sure
)

// String returns the level's name in lower case.
func (l Level) String() string { return [...]string{"healthy", "degraded", "down", "unknown"}[l] }

// Trouble is a problem that contributes to a [Verdict].
type Trouble struct {
	Level  Level
	Server string // address of the affected server, or "" for the whole ensemble
	What   string
}

// Verdict is the result of a health check: the overall level and the problems that caused it.
type Verdict struct {
	Level    Level     // level of the worst problem
	Troubles []Trouble // the worst first
	Alone    bool      // covers only the configured servers; see [Config.Alone]
}

// Judge returns the verdict for a sample. Two leaders are visible briefly during a leader change, and for
// longer if the old leader is partitioned away. They count as a problem only if both could commit and the
// earlier sample shows the same leaders. earlier may be nil.
func Judge(s, earlier *Sample) Verdict {
	p := s.Picture()
	all := p.monitorFailures()
	if all == nil {
		all = slices.Concat(p.outageTroubles(), p.splitBrainTroubles(earlier), p.serverTroubles(), p.outOfSyncTroubles())
	}
	if all == nil {
		all = p.unknownSyncTroubles()
	}

	if all == nil {
		return Verdict{}
	}
	return Verdict{Level: all[0].Level, Troubles: all}
}

// monitorFailures returns problems of level Unknown if no server could be checked because of the Monitor's
// own settings or DNS failures. Otherwise it returns nil.
func (p *Picture) monitorFailures() []Trouble {
	hasDNSError := func(x Server) bool {
		dns, ok := errors.AsType[*net.DNSError](x.Err)
		return ok && (dns.IsNotFound || dns.IsTimeout || dns.IsTemporary)
	}

	refused := slices.ContainsFunc(p.Servers, func(x Server) bool { return x.Unknown() })
	resolved := slices.ContainsFunc(p.Servers, func(x Server) bool { return !hasDNSError(x) })
	if len(p.serving()) > 0 || p.lacksQuorum() || (resolved && !refused) || len(p.Servers) == 0 {
		return nil
	}

	all := []Trouble{{Unknown, "", "no server could be asked with these settings"}}
	for _, x := range p.Servers {
		all = append(all, Trouble{Unknown, x.Address, x.Err.Error()})
	}
	return all
}

func (p *Picture) lacksQuorum() bool {
	return slices.ContainsFunc(p.Servers, func(x Server) bool { return errors.Is(x.Err, ops.ErrNoQuorum) })
}

// outageTroubles reports a Down problem, with its likely cause, if no server is serving.
func (p *Picture) outageTroubles() []Trouble {
	switch {
	case len(p.serving()) > 0:
		return nil
	case p.frozenLeader() != "":
		return []Trouble{{Down, "", "the followers wait for their leader, and " + p.frozenLeader() + " is silent: it is probably the leader, and frozen or cut off"}}
	case p.lacksQuorum():
		return []Trouble{{Down, "", "the servers that run have found no quorum"}}
	}
	return []Trouble{{Down, "", "no server serves"}}
}

// frozenLeader returns the address of the presumably hung leader: the only unresponsive server while
// followers are waiting for their leader. Otherwise it returns "".
func (p *Picture) frozenLeader() string {
	var silent []string
	waiting := false
	for _, x := range p.Servers {
		_, stalled := errors.AsType[followerStalled](x.Err)
		waiting = waiting || stalled
		switch {
		case x.Role == Leader:
			return ""
		case x.Role == "" && x.timedOut:
			silent = append(silent, x.Address)
		}
	}

	if !waiting || len(silent) != 1 {
		return ""
	}
	return silent[0]
}

// splitBrainTroubles returns the evidence of split brain, or of servers from different ensembles.
func (p *Picture) splitBrainTroubles(earlier *Sample) []Trouble {
	var all []Trouble
	add := func(format string, args ...any) { all = append(all, Trouble{Down, "", fmt.Sprintf(format, args...)}) }

	serving := p.serving()
	var alone []string
	for i, x := range serving {
		twin := slices.IndexFunc(serving[:i], func(y Server) bool {
			return haveDuplicateID(&x, &y) && !p.isOfOtherEnsemble(&y) && y.Role != Standalone
		})
		switch {
		case x.Role == Standalone:
			alone = append(alone, x.Address)
		case p.isOfOtherEnsemble(&x):
			add("%s has other members than the rest: the servers are not one ensemble", x.Address)
		case twin >= 0:
			add("%s and %s are two servers with the id %d: the servers are not one ensemble", serving[twin].Address, x.Address, x.ID)
		}
	}

	if len(alone) > 0 && len(serving) > 1 {
		add("%s standalone: the servers are not one ensemble, and each has its own znodes", strings.Join(alone, " and "))
	}

	// A second leader or epoch counts only if the earlier sample shows it too.
	if earlier == nil {
		return all
	}
	before := earlier.Picture()
	if leaders := p.leaders(); len(leaders) > 1 && slices.Equal(leaders, before.leaders()) {
		add("%s each lead an ensemble", strings.Join(leaders, " and "))
	}
	if epochs := p.epochs(); all == nil && len(epochs) > 1 && maps.EqualFunc(epochs, before.epochs(), slices.Equal) {
		order := slices.Sorted(maps.Keys(epochs))
		add("%s and %s follow different leaders: the servers are not one ensemble", epochs[order[0]][0], epochs[order[1]][0])
	}
	return all
}

// serverTroubles reports a Degraded problem for each server that has failed or has an unexpected role.
func (p *Picture) serverTroubles() []Trouble {
	var all []Trouble
	for _, x := range p.Servers {
		id, isMember := x.Member()
		switch {
		case x.OnlyLeads():
		case x.Err != nil:
			all = append(all, Trouble{Degraded, x.Address, x.Err.Error()})
		case x.Role == ReadOnly:
			all = append(all, Trouble{Degraded, x.Address, errReadOnly.Error()})
		case isMember && p.Census != nil && p.Census.Down[id]:
			all = append(all, Trouble{Degraded, x.Address, "it runs as an observer, but the list of members gives it a vote"})
		}
	}

	for _, x := range p.nonMemberFollowers() {
		all = append(all, Trouble{Degraded, x.Address, fmt.Sprintf("server %d follows the leader, but is no member and has no vote", x.ID)})
	}
	return all
}

// outOfSyncTroubles reports a problem if a voter is known to be out of sync.
func (p *Picture) outOfSyncTroubles() []Trouble {
	if p.Census == nil || p.Assumed {
		return nil
	}

	now, voters := p.Census.Now(), len(p.Census.Voters)
	if now.Left.Max == voters {
		return nil
	}

	text := fmt.Sprintf("%v of %d voting servers are in sync", now.Left, voters)
	switch {
	case now.Spare.Max > 0:
	case p.Census.Weighted():
		text += ": the loss of one more can stop writes"
	default:
		text += ": writes stop if one more is lost"
	}
	return []Trouble{{Degraded, "", text}}
}

// unknownSyncTroubles reports a problem unless all voters are known to be in sync.
func (p *Picture) unknownSyncTroubles() []Trouble {
	if p.Census == nil {
		return []Trouble{{Unknown, "", "the servers that were asked serve, but there may be others"}}
	}
	now, voters := p.Census.Now(), len(p.Census.Voters)
	if now.Left.Min == voters {
		return nil
	}
	return []Trouble{{Unknown, "", fmt.Sprintf("writes go on, but only %d of %d voting servers are known to be in sync", now.Left.Min, voters)}}
}

// Leaders returns the addresses of the servers that report being the leader and accept sessions. It names
// each server once.
func (s *Sample) Leaders() []string { return s.Picture().leaders() }

// serving returns the servers that accept sessions.
func (s *Sample) serving() []Server {
	return slices.DeleteFunc(slices.Clone(s.Servers), func(x Server) bool { return x.Err != nil })
}
