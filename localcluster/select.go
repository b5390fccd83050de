package localcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Selectors lists the ways to select servers: by ID, by current role ("leader", "followers"), or by count
// ("one", "minority", "majority", "all"). A count selects the lowest IDs among the eligible servers: running
// servers for stop, kill and pause, stopped servers for start, paused servers for resume, and all servers for
// isolate and partition.
const Selectors = "1 2 … leader followers one minority majority all"

// selectorChoices describes [Selectors] in error messages.
const selectorChoices = `a server number, "leader", "followers", "one", "minority", "majority" or "all"`

// selectNodes returns the selected servers, sorted by ID and without duplicates. eligible reports whether the
// operation can act on a server.
func (s *supervisor) selectNodes(ctx context.Context, selectors []string, eligible func(*node) bool) ([]*node, error) {
	if len(selectors) == 0 {
		return nil, errtext.New(ErrBadSpec, "no server given: expected %s", selectorChoices)
	}

	var chosen []*node
	for _, sel := range selectors {
		found, err := s.resolveSelector(ctx, sel, eligible)
		if err != nil {
			return nil, err
		}
		for _, n := range found {
			n.lastSelector = sel
			if !slices.Contains(chosen, n) {
				chosen = append(chosen, n)
			}
		}
	}

	slices.SortFunc(chosen, func(a, b *node) int { return a.id - b.id })
	return chosen, nil
}

// selectIdleNodes is like selectNodes, for the start and resume operations. These act on idle (stopped or
// paused) servers, which have no role. A role selector therefore matches the idle servers that it last
// selected, so "start leader" undoes "kill leader". If some servers are idle and a selection by role includes
// none of them, it is rejected. state describes the idle servers in that error.
func (s *supervisor) selectIdleNodes(ctx context.Context, selectors []string, isIdle func(*node) bool, state string) ([]*node, error) {
	selectors = s.replaceFormerRoles(selectors, isIdle)
	chosen, err := s.selectNodes(ctx, selectors, isIdle)
	idle := slices.IndexFunc(s.nodes, isIdle)
	hasRole := slices.ContainsFunc(selectors, func(sel string) bool { return roleModes[sel] != nil })
	if !hasRole || idle < 0 || slices.ContainsFunc(chosen, isIdle) || errors.Is(err, ErrBadSpec) {
		return chosen, err
	}
	return nil, fmt.Errorf(`%w: cannot select a server with %q, because a server that is %s has no role; specify a server number, such as %d, or "all"`,
		ErrNoNode, strings.Join(selectors, " "), state, s.nodes[idle].id)
}

// replaceFormerRoles replaces each role selector with the IDs of the idle servers that were last selected by
// that role, if there are any.
func (s *supervisor) replaceFormerRoles(selectors []string, isIdle func(*node) bool) (replaced []string) {
	for _, sel := range selectors {
		before := len(replaced)
		for _, n := range s.nodes {
			if roleModes[sel] != nil && n.lastSelector == sel && isIdle(n) {
				replaced = append(replaced, strconv.Itoa(n.id))
			}
		}
		if len(replaced) == before {
			replaced = append(replaced, sel)
		}
	}
	return replaced
}

// roleModes maps each role selector to the modes, as reported by srvr, that it matches.
var roleModes = map[string][]string{"leader": {"leader", "standalone"}, "followers": {"follower"}}

// resolveSelector returns the servers that one selector matches.
func (s *supervisor) resolveSelector(ctx context.Context, sel string, eligible func(*node) bool) ([]*node, error) {
	size := len(s.nodes)
	if id, err := strconv.Atoi(sel); err == nil {
		if id < 1 || id > size {
			return nil, fmt.Errorf("%w: %d: the cluster has servers 1 to %d", ErrNoNode, id, size)
		}
		return s.nodes[id-1 : id], nil
	}

	var found []*node
	for _, n := range s.nodes {
		if eligible(n) {
			found = append(found, n)
		}
	}
	count := map[string]int{"one": 1, "minority": (size - 1) / 2, "majority": size/2 + 1, "all": size}
	if limit, ok := count[sel]; ok {
		return found[:min(limit, len(found))], nil
	}

	modes := roleModes[sel]
	if modes == nil {
		return nil, errtext.New(ErrBadSpec, "%q does not select a server: expected %s", sel, selectorChoices)
	}
	found = s.nodesWithRole(ctx, modes)
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: there is currently no %s", ErrNoNode, strings.TrimSuffix(sel, "s"))
	}
	return found, nil
}

// electionWait is how long a role selector waits for a leader to be elected.
const electionWait = 30 * time.Second

// nodesWithRole returns the servers whose mode, as reported by srvr, is in modes. If there is a quorum but no
// leader yet, it waits for the election.
func (s *supervisor) nodesWithRole(ctx context.Context, modes []string) (found []*node) {
	ctx, cancel := context.WithTimeout(ctx, electionWait)
	defer cancel()

	_ = pollUntil(ctx, func() (bool, error) { // on timeout, found stays empty
		hasLeader := false
		for i, st := range s.status(ctx).Nodes {
			hasLeader = hasLeader || st.State == "leader" || st.State == "standalone"
			if slices.Contains(modes, st.State) {
				found = append(found, s.nodes[i])
			}
		}
		return found != nil || hasLeader || len(s.servingQuorum()) == 0, nil
	})
	return found
}
