package backup

import (
	"cmp"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// Limits of one round.
const (
	maxRoundZnodes       = 1000
	maxRoundACLs         = 200
	maxRoundRequestBytes = 256 << 10
	maxRoundReplyBytes   = 8 << 20
)

const (
	maxPinned       = 100
	maxHotZnodes    = 4 * maxRoundZnodes // more would make planning slower than the round trip
	hotRounds       = 50                 // how long a znode stays hot after its last event
	guessEvents     = 2                  // a guessed name ranks like a znode with so many events
	smallZnodeBytes = 16 << 10           // assumed size of a znode that is not known to be larger
	readHeaderBytes = 14                 // size of a read in a multiRead, without the path

	backlogZnodeBytes = 512 << 10 // assumed size of a znode that was written during the scan
)

// roundPlanner chooses the znodes that each round of a [snapshot] reads. A znode that changes in every round trip
// spoils every candidate, unless the multiRead includes it. So the planner bets on the znodes that have changed most.
// A poor choice costs time, but cannot make a snapshot wrong.
type roundPlanner struct {
	tree       *Subtree
	stored     map[string]*ops.Visit // the snapshot's reread znodes
	pinned     map[string]bool       // every round reads them
	hasContent func(path string) bool

	round        int
	hot          map[string]heat
	names        nameGuesser
	largeZnodes  map[string]int // the sizes in the scan that exceed smallZnodeBytes
	largestChild map[string]int // the same for the reread znodes, by parent
}

// heat says how often and how recently a znode has changed.
type heat struct {
	events, creations int
	lastRound         int
}

// roundPlan lists the reads of one round.
type roundPlan struct {
	paths    []string // for the multiRead, the most important first
	aclPaths []string
	overflow []string // the owed znodes that do not fit
}

// choice is a znode that a round should read.
type choice struct {
	path     string
	priority int
	events   int
	doubt    float64 // how far-fetched a guessed name is
}

// The priorities of a choice.
const (
	hotPriority = iota
	owedPriority
	pinnedPriority
)

func newRoundPlanner(tree *Subtree, stored map[string]*ops.Visit, pinned map[string]bool, hasContent func(string) bool) *roundPlanner {
	return &roundPlanner{
		tree:         tree,
		stored:       stored,
		pinned:       pinned,
		hasContent:   hasContent,
		hot:          make(map[string]heat),
		names:        make(nameGuesser),
		largeZnodes:  make(map[string]int),
		largestChild: make(map[string]int),
	}
}

// noteScanned records the size of a znode in the first scan.
func (p *roundPlanner) noteScanned(v *ops.Visit) {
	if len(v.Data) > smallZnodeBytes {
		p.largeZnodes[v.Path] = len(v.Data)
	}
}

// noteReread records the size of a reread znode, as an estimate for its new siblings.
func (p *roundPlanner) noteReread(v *ops.Visit) {
	if len(v.Data) > smallZnodeBytes {
		parent := ops.Parent(v.Path)
		p.largestChild[parent] = max(p.largestChild[parent], len(v.Data))
	}
}

// noteEvents records that events have named a znode. creations says how many of them created it.
func (p *roundPlanner) noteEvents(path string, events, creations int) {
	h := p.hot[path]
	p.hot[path] = heat{events: h.events + events, creations: h.creations + creations, lastRound: p.round}
	if creations > 0 {
		p.names.noteCreation(path, p.round)
	}
}

// pin makes the rounds of later attempts read a znode. It reports whether there is room for more.
func (p *roundPlanner) pin(path string) bool {
	if len(p.pinned) < maxPinned {
		p.pinned[path] = true
	}
	return len(p.pinned) < maxPinned
}

// next plans a round that reads at most capacity values. The plan has at least one path, and has every owed znode.
func (p *roundPlanner) next(owed map[string]bool, capacity int) roundPlan {
	p.round++

	var plan roundPlan
	var requestBytes, replyBytes int
	for _, c := range p.choices(owed) {
		pathBytes := readHeaderBytes + len(p.tree.Conn.Absolute(c.path))
		size := p.expectedBytes(c.path, owed[c.path])
		needsACL := p.needsACL(c.path)

		isFull := len(plan.paths) >= min(capacity, maxRoundZnodes) ||
			requestBytes+pathBytes > min(maxRoundRequestBytes, p.tree.Conn.MaxBuffer()/2) ||
			replyBytes+size > maxRoundReplyBytes ||
			(needsACL && len(plan.aclPaths) == maxRoundACLs)
		if isFull && len(plan.paths) > 0 {
			if owed[c.path] {
				plan.overflow = append(plan.overflow, c.path)
			}
			continue
		}

		plan.paths = append(plan.paths, c.path)
		requestBytes += pathBytes
		replyBytes += size
		if needsACL {
			plan.aclPaths = append(plan.aclPaths, c.path)
		}
	}

	// Even a round without any znode to read needs a reply, whose zxid is the candidate.
	if len(plan.paths) == 0 {
		plan.paths = []string{p.tree.Path}
		if p.hasContent(p.tree.Path) && p.needsACL(p.tree.Path) {
			plan.aclPaths = plan.paths
		}
	}
	return plan
}

// choices returns the znodes that are worth reading, the most important first. It forgets those that have cooled down.
func (p *roundPlanner) choices(owed map[string]bool) []choice {
	chosen := make(map[string]choice)
	for path, doubt := range p.names.guesses(p.round) {
		if p.hasContent(path) {
			chosen[path] = choice{path: path, priority: hotPriority, events: guessEvents, doubt: doubt}
		}
	}

	for path, h := range p.hot {
		v := p.stored[path]
		isDeleted := v != nil && v.Err != nil
		switch {
		case p.round-h.lastRound > hotRounds:
			delete(p.hot, path)
		case !isDeleted || h.creations > 1: // a deleted znode is worth a read only if its name is reused
			chosen[path] = choice{path: path, priority: hotPriority, events: h.events}
		}
	}

	for path := range owed {
		chosen[path] = choice{path: path, priority: owedPriority, events: p.hot[path].events}
	}
	for path := range p.pinned {
		if p.hasContent(path) {
			chosen[path] = choice{path: path, priority: pinnedPriority, events: p.hot[path].events}
		}
	}

	all := make([]choice, 0, len(chosen))
	for _, c := range chosen {
		all = append(all, c)
	}

	// The ACLs are read one by one after the multiRead, and a short-lived znode must still exist then. So the order
	// of the guesses matters even if all of them fit.
	slices.SortFunc(all, func(a, b choice) int {
		if order := cmp.Or(b.priority-a.priority, b.events-a.events, cmp.Compare(a.doubt, b.doubt)); order != 0 {
			return order
		}
		return cmp.Compare(a.path, b.path)
	})

	for _, c := range all[min(len(all), maxHotZnodes):] {
		delete(p.hot, c.path)
	}
	return all
}

// expectedBytes returns the room to leave for a znode in the reply.
func (p *roundPlanner) expectedBytes(path string, isOwed bool) int {
	if v := p.stored[path]; v != nil && v.Err == nil {
		return 2 * storedSize(v) // the value may have grown
	}

	// The second round owes all that was written during the scan, which may be any amount of data. Most of a long
	// backlog therefore goes to the bulk read, which measures the values before it asks for them.
	if isOwed && p.round == 2 {
		return max(backlogZnodeBytes, p.largeZnodes[path])
	}

	if size, ok := p.largeZnodes[path]; ok {
		return size
	}
	return max(smallZnodeBytes, p.largestChild[ops.Parent(path)])
}

// needsACL reports whether the ACL of a znode is unknown, or is likely to be outdated.
func (p *roundPlanner) needsACL(path string) bool {
	if p.tree.NoACL {
		return false
	}
	v := p.stored[path]
	return v == nil || v.ACL == nil || p.hot[path].creations > 1 || p.pinned[path]
}
