package localcluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// CutOptions are the options of [Cluster.Isolate] and [Cluster.Partition].
type CutOptions struct {
	OneWay bool // drop messages in only one direction; each method documents which
}

// Isolate cuts all peer links of the given servers, including the links between them. Messages are dropped,
// but connections stay open. Clients can still reach the servers, which stop serving once they lose the
// leader or the quorum. With OneWay, only an isolated server's outgoing messages are dropped. Isolate returns
// when the cut is in effect.
//
// Cuts accumulate and survive server restarts until [Cluster.Heal] is called.
func (c *Cluster) Isolate(ctx context.Context, nodes []string, opts CutOptions) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "isolate", Nodes: nodes, OneWay: opts.OneWay})
}

// Partition cuts the links between groups of servers. Each group is a list of [Selectors], and the remaining
// servers form a final group. With OneWay, only messages from an earlier group to a later group are dropped.
// Partition returns when the cut is in effect.
func (c *Cluster) Partition(ctx context.Context, groups [][]string, opts CutOptions) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "partition", Groups: groups, OneWay: opts.OneWay})
}

// Heal restores all links and resumes paused servers. Stopped servers stay stopped. It waits until the
// running servers serve requests or, if there is no quorum, until they respond to probes.
func (c *Cluster) Heal(ctx context.Context) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "heal"})
}

// directedLink is one direction of the link between two servers, identified by their IDs.
type directedLink struct{ from, to int }

func (s *supervisor) isolate(ctx context.Context, selectors []string, oneWay bool) error {
	nodes, err := s.selectNodes(ctx, selectors, anyNode)
	if err != nil {
		return err
	}

	var links []directedLink
	for _, n := range nodes {
		for _, other := range s.nodes {
			if other != n {
				links = append(links, directedLink{n.id, other.id})
				if !oneWay {
					links = append(links, directedLink{other.id, n.id})
				}
			}
		}
	}

	return s.cutLinks(ctx, links)
}

// anyNode matches every server.
func anyNode(*node) bool { return true }

func (s *supervisor) partition(ctx context.Context, selectors [][]string, oneWay bool) error {
	groups, err := s.resolveGroups(ctx, selectors)
	if err != nil {
		return err
	}

	var links []directedLink
	for i, group := range groups {
		for _, later := range groups[i+1:] {
			for _, a := range group {
				for _, b := range later {
					links = append(links, directedLink{a.id, b.id})
					if !oneWay {
						links = append(links, directedLink{b.id, a.id})
					}
				}
			}
		}
	}

	return s.cutLinks(ctx, links)
}

// resolveGroups resolves the selectors of each group. Any remaining servers form the last group.
func (s *supervisor) resolveGroups(ctx context.Context, selectors [][]string) ([][]*node, error) {
	var groups [][]*node
	rest := slices.Clone(s.nodes)
	for _, sel := range selectors {
		group, err := s.selectNodes(ctx, sel, anyNode)
		if err != nil {
			return nil, err
		}
		for _, n := range group {
			i := slices.Index(rest, n)
			if i < 0 {
				return nil, errtext.New(ErrBadSpec, "server %d is in two groups", n.id)
			}
			rest = slices.Delete(rest, i, i+1)
		}
		groups = append(groups, group)
	}

	if len(rest) > 0 {
		groups = append(groups, rest)
	}
	if len(groups) < 2 {
		return nil, errtext.New(ErrBadSpec, "at least two groups are required, but all servers are in one group")
	}
	return groups, nil
}

// cutLinks drops all messages on the given links. It waits until the running, unpaused servers have applied
// the change.
func (s *supervisor) cutLinks(ctx context.Context, links []directedLink) error {
	if err := s.engine.checkLinkFaults(); err != nil {
		return err
	}
	if len(s.nodes) == 1 {
		return errtext.New(ErrBadSpec, "a single-server cluster has no links between servers")
	}
	return s.updateLinks(ctx, func(f linkFaults) {
		for _, w := range links {
			f.cuts[w] = true
		}
	})
}

// linkFaults records which links between the cluster's servers are cut or delayed.
type linkFaults struct {
	cuts   map[directedLink]bool
	delays map[directedLink]time.Duration
}

func (f linkFaults) clone() linkFaults {
	next := linkFaults{maps.Clone(f.cuts), maps.Clone(f.delays)}
	if next.cuts == nil {
		next = linkFaults{map[directedLink]bool{}, map[directedLink]time.Duration{}}
	}
	return next
}

// updateLinks applies change to the link faults, and waits until each affected server has applied the new
// faults. Paused and stopped servers receive the faults when they resume or start.
func (s *supervisor) updateLinks(ctx context.Context, change func(linkFaults)) error {
	s.mu.Lock()
	old := s.faults
	s.faults = old.clone()
	change(s.faults)
	now := s.faults
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	return s.forEachNode(s.nodes, func(n *node) error {
		had, have := old.forNode(n.id), now.forNode(n.id)
		if had.String() == have.String() {
			return nil
		}

		what := "links"
		if have.isHealthy() {
			what = "heal"
		} else if len(have.cutTo)+len(have.cutFrom) > 0 {
			what = "cut"
		}
		s.logEvent(what, n, have.String())

		if !s.isActive(n) {
			return nil
		}
		return s.applyFaults(ctx, n)
	})
}

// applyFaults sends a server its faults and returns when it has applied them.
func (s *supervisor) applyFaults(ctx context.Context, n *node) error {
	wait, err := s.sendFaults(n)
	if err != nil {
		return err
	}
	return wait(ctx)
}

// sendFaults sends a server its faults. The server may be paused. The returned function waits until the server
// has applied them.
func (s *supervisor) sendFaults(n *node) (wait func(context.Context) error, err error) {
	s.mu.Lock()
	p, table := n.proc, s.faults.forNode(n.id).serverLinks()
	s.mu.Unlock()

	if p.control == nil {
		return func(context.Context) error { return nil }, nil
	}

	seq, err := p.control.send(instruction{Links: table})
	if err != nil && !p.hasExited() {
		return nil, fmt.Errorf("cannot send the supervisor's request to server %d: %w", n.id, err)
	}

	return func(ctx context.Context) error {
		err := pollUntil(ctx, func() (bool, error) { return p.hasExited() || p.control.result(seq) != nil, nil })
		if err != nil {
			return fmt.Errorf("server %d did not confirm: %w", n.id, err)
		}
		return nil
	}, nil
}

func (s *supervisor) heal(ctx context.Context) error {
	if err := s.updateLinks(ctx, func(f linkFaults) { clear(f.cuts); clear(f.delays) }); err != nil {
		return err
	}
	if err := s.resumeNodes(ctx, s.nodes); err != nil {
		return err
	}

	var up []*node
	for _, n := range s.nodes {
		if s.isRunning(n) {
			up = append(up, n)
		}
	}
	return s.awaitRecovery(ctx, up)
}

// servingQuorum returns the servers that are certain to be able to serve requests. They form a majority, are
// running and not paused, and all have two-way links to each other. They must also have no two-way link to an
// active server outside the group, because that server could be a leader that only some of them can follow.
//
// It returns nil if there is no such group. Some servers may then still serve, depending on which is the
// leader.
func (s *supervisor) servingQuorum() []*node {
	s.mu.Lock()
	cuts := s.faults.cuts
	s.mu.Unlock()

	reachableFrom := func(n *node) (all []*node) {
		for _, m := range s.nodes {
			if s.isActive(m) && !cuts[directedLink{n.id, m.id}] && !cuts[directedLink{m.id, n.id}] {
				all = append(all, m)
			}
		}
		return all
	}

	for _, n := range s.nodes {
		all := reachableFrom(n)
		same := func(m *node) bool { return slices.Equal(reachableFrom(m), all) }
		if s.isActive(n) && len(all) > len(s.nodes)/2 && !slices.ContainsFunc(all, func(m *node) bool { return !same(m) }) {
			return all
		}
	}
	return nil
}

// nodeLinks describes the cut and delayed links of one server.
type nodeLinks struct {
	cutTo, cutFrom []int                 // peers to which, and from which, messages are dropped
	delays         map[int]time.Duration // delay of outgoing messages, by peer ID
}

func (f linkFaults) forNode(id int) nodeLinks {
	l := nodeLinks{delays: map[int]time.Duration{}}
	for w := range f.cuts {
		switch id {
		case w.from:
			l.cutTo = append(l.cutTo, w.to)
		case w.to:
			l.cutFrom = append(l.cutFrom, w.from)
		}
	}

	for w, delay := range f.delays {
		if w.from == id {
			l.delays[w.to] = delay
		}
	}

	slices.Sort(l.cutTo)
	slices.Sort(l.cutFrom)
	return l
}

func (l nodeLinks) isHealthy() bool { return len(l.cutTo)+len(l.cutFrom)+len(l.delays) == 0 }

// delayedPeers returns the servers to which messages are delayed.
func (l nodeLinks) delayedPeers() []int { return slices.Sorted(maps.Keys(l.delays)) }

func (l nodeLinks) longestDelay() time.Duration {
	longest := time.Duration(0)
	for _, d := range l.delays {
		longest = max(longest, d)
	}
	return longest
}

// String describes the faults. It returns "" if there are none.
func (l nodeLinks) String() string {
	list := func(ids []int) string { return strings.Trim(strings.ReplaceAll(fmt.Sprint(ids), " ", ","), "[]") }

	var parts []string
	switch {
	case len(l.cutTo)+len(l.cutFrom) == 0:
	case slices.Equal(l.cutTo, l.cutFrom):
		parts = append(parts, "cut to and from "+list(l.cutTo))
	case len(l.cutTo) == 0:
		parts = append(parts, "cut from "+list(l.cutFrom))
	case len(l.cutFrom) == 0:
		parts = append(parts, "cut to "+list(l.cutTo))
	default:
		parts = append(parts, "cut to "+list(l.cutTo)+", from "+list(l.cutFrom))
	}

	if len(l.delays) > 0 {
		parts = append(parts, fmt.Sprintf("%v late to %s", l.longestDelay(), list(l.delayedPeers())))
	}
	return strings.Join(parts, ", ")
}

// serverLinks converts the faults to the embedded server's format. Both ends of a cut link drop frames, so the cut
// takes effect as soon as either end has received its table.
func (l nodeLinks) serverLinks() []server.Link {
	table := []server.Link{}
	peers := slices.AppendSeq(slices.Concat(l.cutTo, l.cutFrom), maps.Keys(l.delays))
	slices.Sort(peers)
	for _, id := range slices.Compact(peers) {
		table = append(table, server.Link{Peer: uint64(id), Mute: slices.Contains(l.cutTo, id), Deaf: slices.Contains(l.cutFrom, id), Delay: l.delays[id]})
	}
	return table
}
