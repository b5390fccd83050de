package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/ops/health"
)

// uncheckedRules returns the rules that could not be checked, with the reasons.
func (exam *examination) uncheckedRules() []Unchecked {
	return slices.Concat(exam.unansweredRules(), exam.unaskedServers(), exam.servers.unlistedWatches(), exam.unreadQuotas, exam.writes.unfinished())
}

// unansweredRules returns the rules for which a server did not provide data, grouped by reason.
func (exam *examination) unansweredRules() []Unchecked {
	var all []Unchecked
	add := func(to []string, what string) []string {
		if slices.Contains(to, what) {
			return to
		}
		return append(to, what)
	}

	for _, x := range exam.servers.picture().Servers {
		for _, u := range slices.Concat(x.Unseen, exam.servers.unanswered[x.Address], exam.servers.omittedMetrics(&x)) {
			for _, r := range exam.rules {
				if !slices.Contains(r.requiredData, u.What) {
					continue
				}

				i := slices.IndexFunc(all, func(same Unchecked) bool { return same.Why == u.Why })
				if i < 0 {
					i = len(all)
					all = append(all, Unchecked{Why: u.Why})
				}
				all[i].Rules = add(all[i].Rules, r.ID)
				all[i].Servers = add(all[i].Servers, x.Address)
				all[i].Words = add(all[i].Words, u.What)
			}
		}
	}
	return all
}

// unaskedServers reports the servers that were not queried at all, and the rules affected.
func (exam *examination) unaskedServers() []Unchecked {
	p := exam.servers.picture()
	u := Unchecked{Words: []string{}, Why: strings.Join(p.Gaps(), "; ")}
	if p.Unasked() > 0 {
		for _, id := range p.Missing {
			u.Servers = append(u.Servers, quorum.FormatServerIDs([]int64{id}))
		}
	}

	for _, t := range exam.servers.Verdict.Troubles {
		if t.Level == health.Unknown && t.Server != "" {
			u.Servers, u.Why = append(u.Servers, t.Server), t.What
		}
	}

	if len(u.Servers) == 0 {
		return nil
	}

	for _, r := range exam.rules {
		if r.ID == "server-trouble" || (r.checkEnsemble != nil && len(r.requiredData) > 0 && exam.needsAllServers(&r)) {
			u.Rules = append(u.Rules, r.ID)
		}
	}
	return []Unchecked{u}
}

// needsAllServers reports whether a rule's result depends on the servers that were not queried.
func (exam *examination) needsAllServers(r *Rule) bool {
	c := exam.servers.picture().Census
	switch {
	case c == nil:
		return true
	case r.ID == "quorum-margin":
		spare := c.Now().Spare
		return spare.Min == 0 && spare.Max > 0
	}
	return !slices.Equal(r.requiredData, []string{membersZnode})
}

// unlistedWatches reports the servers on which the watch rules may have missed a problem. Apache ZooKeeper
// counts child watches, but wchp does not list them.
func (s *Servers) unlistedWatches() []Unchecked {
	u := Unchecked{Rules: []string{"watch-herd", "heavy-watcher"}, Words: []string{}}
	hidden, counted := 0, true
	for _, x := range s.picture().Servers {
		listed, answered := s.listedWatchCounts[x.Address]
		total, reported := x.Metrics[health.Watches]
		if answered && (!reported || int(total) > listed) {
			u.Servers = append(u.Servers, x.Address)
			hidden += max(0, int(total)-listed)
			counted = counted && reported
		}
	}

	switch {
	case !counted:
		u.Why = "servers do not list watches on children, and only mntr counts them"
	case hidden > maxWatchers:
		u.Why = fmt.Sprintf("%s watches are on children, which servers count but do not list; a herd can hide among them", formatNumber(int64(hidden)))
	default:
		return nil
	}
	return []Unchecked{u}
}
