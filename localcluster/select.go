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

// Selectors name servers: by number, by role, or by how many. leader and followers depend on the present
// roles. one, minority, majority and all take the lowest numbers among the servers that an operation can act
// on: running ones for stop, kill and pause, stopped ones for start, paused ones for resume, any for isolate
// and partition.
const Selectors = "1 2 … leader followers one minority majority all"

// choose returns the selected servers by number, without duplicates. fits reports whether the operation can
// act on a server.
func (s *supervisor) choose(ctx context.Context, selectors []string, fits func(*node) bool) ([]*node, error) {
	if len(selectors) == 0 {
		return nil, errtext.New(ErrBadSpec, "no server given: want %s", Selectors)
	}
	var chosen []*node
	for _, sel := range selectors {
		found, err := s.find(ctx, sel, fits)
		if err != nil {
			return nil, err
		}
		for _, n := range found {
			n.namedAs = sel
			if !slices.Contains(chosen, n) {
				chosen = append(chosen, n)
			}
		}
	}
	slices.SortFunc(chosen, func(a, b *node) int { return a.id - b.id })
	return chosen, nil
}

// chooseIdle is choose for start and resume, which act on servers that do not serve, and so have no role. A role names
// those that were made idle by that name. Otherwise it is refused if it would leave all idle servers as they are.
func (s *supervisor) chooseIdle(ctx context.Context, selectors []string, isIdle func(*node) bool, state string) ([]*node, error) {
	selectors = s.replaceFormerRoles(selectors, isIdle)
	chosen, err := s.choose(ctx, selectors, isIdle)
	idle := slices.IndexFunc(s.nodes, isIdle)
	hasRole := slices.ContainsFunc(selectors, func(sel string) bool { return roleModes[sel] != nil })
	if !hasRole || idle < 0 || slices.ContainsFunc(chosen, isIdle) || errors.Is(err, ErrBadSpec) {
		return chosen, err
	}
	return nil, fmt.Errorf("%w: server %d is %s, and has no role then; name it by its number, or as all", ErrNoNode, s.nodes[idle].id, state)
}

// replaceFormerRoles replaces each role by the numbers of the idle servers that it has named last, if there are any.
func (s *supervisor) replaceFormerRoles(selectors []string, isIdle func(*node) bool) (replaced []string) {
	for _, sel := range selectors {
		before := len(replaced)
		for _, n := range s.nodes {
			if roleModes[sel] != nil && n.namedAs == sel && isIdle(n) {
				replaced = append(replaced, strconv.Itoa(n.id))
			}
		}
		if len(replaced) == before {
			replaced = append(replaced, sel)
		}
	}
	return replaced
}

// roleModes are the answers to srvr of the servers that a role names.
var roleModes = map[string][]string{"leader": {"leader", "standalone"}, "followers": {"follower"}}

func (s *supervisor) find(ctx context.Context, sel string, fits func(*node) bool) ([]*node, error) {
	size := len(s.nodes)
	if id, err := strconv.Atoi(sel); err == nil {
		if id < 1 || id > size {
			return nil, fmt.Errorf("%w: %d: the cluster has servers 1 to %d", ErrNoNode, id, size)
		}
		return s.nodes[id-1 : id], nil
	}
	var found []*node
	for _, n := range s.nodes {
		if fits(n) {
			found = append(found, n)
		}
	}
	count := map[string]int{"one": 1, "minority": (size - 1) / 2, "majority": size/2 + 1, "all": size}
	if limit, ok := count[sel]; ok {
		return found[:min(limit, len(found))], nil
	}
	modes := roleModes[sel]
	if modes == nil {
		return nil, errtext.New(ErrBadSpec, "%q names no server: want %s", sel, Selectors)
	}
	found = s.withRole(ctx, modes)
	if len(found) == 0 {
		return nil, fmt.Errorf("%w: none is %s now", ErrNoNode, strings.TrimSuffix(sel, "s"))
	}
	return found, nil
}

// electionWait limits the wait of a selector for a leader.
const electionWait = 30 * time.Second

// withRole returns the servers that have one of the modes. If a quorum can elect a leader, it waits
// for that.
func (s *supervisor) withRole(ctx context.Context, modes []string) (found []*node) {
	ctx, cancel := context.WithTimeout(ctx, electionWait)
	defer cancel()
	_ = pollUntil(ctx, func() (bool, error) { // after a timeout none is found
		led := false
		for i, st := range s.status(ctx).Nodes {
			led = led || st.State == "leader" || st.State == "standalone"
			if slices.Contains(modes, st.State) {
				found = append(found, s.nodes[i])
			}
		}
		return found != nil || led || len(s.canServe()) == 0, nil
	})
	return found
}
