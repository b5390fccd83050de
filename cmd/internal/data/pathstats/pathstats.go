// Package pathstats aggregates metrics by path pattern, such as /tables/*/log/*, in bounded memory.
//
// Patterns are stored in a trie. A path element is folded, that is, replaced by *, in three cases:
//   - it is generated: it contains a sequence number, a UUID, a session ID or a hash;
//   - more than 4 siblings differ only in their numbers, as t1 to t5 do;
//   - its parent has more than 32 distinct child names, ignoring numbers.
//
// Siblings are the children of one trie node, so all names directly below /tables/* count together. The
// result of these rules does not depend on the order of the paths. If the trie still exceeds 10,000 nodes,
// its largest branches are folded too. Elements below the 32nd level become **.
package pathstats

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/pattern"
)

const (
	maxNumberedSiblings = 4  // siblings that may differ only in their numbers before they are folded
	maxStems            = 32 // distinct child names, ignoring numbers, before all children are folded
	maxDepth            = 32
	maxNodes            = 10_000
)

// RulesHelp describes the folding rules for help texts.
const RulesHelp = `In these patterns, * replaces znode names that contain a sequence number, UUID or
hash. It also replaces sibling names if more than 4 differ only in their digits, or if there are
more than 32 different names.`

// Aggregator holds one set of caller-defined counters, of type C, for each of up to about 10,000 patterns. It
// is not safe for concurrent use.
type Aggregator[C any] struct {
	merge     func(into, from *C)
	prefix    string // common prefix that is never folded; "" for the root
	root      *node[C]
	nodeCount int
}

// New returns an empty Aggregator. When two patterns are combined, it calls merge and then discards from.
func New[C any](merge func(into, from *C)) *Aggregator[C] { return NewBelow("/", merge) }

// NewBelow is like [New] for paths at or below root. The elements of root are never folded.
func NewBelow[C any](root string, merge func(into, from *C)) *Aggregator[C] {
	return &Aggregator[C]{merge: merge, prefix: strings.TrimSuffix(root, "/"), root: &node[C]{}, nodeCount: 1}
}

// CountersFor returns the counters for the pattern that path belongs to. New counters start at zero. The pointer is
// valid until the next call. At does not retain path.
func (a *Aggregator[C]) CountersFor(path string) *C {
	if a.nodeCount > maxNodes {
		a.shrink()
	}

	n := a.root
	rest := strings.TrimPrefix(strings.TrimPrefix(path, a.prefix), "/")
	for depth := 0; rest != ""; depth++ {
		if depth == maxDepth {
			n = a.wildcardChild(n)
			break
		}
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		n = a.childOf(n, name)
	}

	if n.counters == nil {
		n.counters = new(C)
	}
	return n.counters
}

// All yields each pattern that has counters. Parents come first, then their literal children in sorted order,
// then *. A * stands for all siblings that are not listed by name. Glob characters in names are escaped.
func (a *Aggregator[C]) All() iter.Seq2[string, *C] {
	return func(yield func(string, *C) bool) { a.root.visit(pattern.Escape(a.prefix), 0, yield) }
}

// node is a trie node, which represents one element of a pattern.
type node[C any] struct {
	counters        *C // nil if no path has ended here
	literalChildren map[string]*node[C]
	wildcard        *node[C]
	// stemCounts is the number of child names per stem (see appendStem). A count above the limit means that the stem is
	// folded.
	stemCounts map[string]int
	allFolded  bool // all children have been folded into the wildcard child
}

func (n *node[C]) visit(path string, depth int, yield func(string, *C) bool) bool {
	if n.counters != nil && !yield(cmp.Or(path, "/"), n.counters) {
		return false
	}

	for _, name := range slices.Sorted(maps.Keys(n.literalChildren)) {
		if !n.literalChildren[name].visit(path+"/"+pattern.Escape(name), depth+1, yield) {
			return false
		}
	}

	if depth == maxDepth {
		path += "/**"
	} else {
		path += "/*"
	}
	return n.wildcard == nil || n.wildcard.visit(path, depth+1, yield)
}

// childOf returns the child of n for name, creating it if necessary. If adding name exceeds a limit, it folds
// the affected siblings and returns the wildcard child.
func (a *Aggregator[C]) childOf(n *node[C], name string) *node[C] {
	if child := n.literalChildren[name]; child != nil {
		return child
	}
	if n.allFolded || isGenerated(name) {
		return a.wildcardChild(n)
	}

	var buffer [maxLiteralLength]byte
	stem := appendStem(buffer[:0], name)
	switch count := n.stemCounts[string(stem)]; {
	case count > maxNumberedSiblings:
		return a.wildcardChild(n)
	case count == maxNumberedSiblings:
		a.foldStem(n, string(stem))
		return a.wildcardChild(n)
	case count == 0 && len(n.stemCounts) == maxStems:
		a.foldAll(n)
		return a.wildcardChild(n)
	}

	if n.literalChildren == nil {
		n.literalChildren = make(map[string]*node[C])
	}
	if n.stemCounts == nil {
		n.stemCounts = make(map[string]int)
	}

	child := &node[C]{}
	n.literalChildren[strings.Clone(name)] = child
	n.stemCounts[string(stem)]++
	a.nodeCount++
	return child
}

func (a *Aggregator[C]) wildcardChild(n *node[C]) *node[C] {
	if n.wildcard == nil {
		n.wildcard = &node[C]{}
		a.nodeCount++
	}
	return n.wildcard
}

// foldStem merges the children of n that have this stem into the wildcard child. Future names with the stem
// go there too.
func (a *Aggregator[C]) foldStem(n *node[C], stem string) {
	if n.allFolded {
		return
	}
	if n.stemCounts[stem] == 0 && len(n.stemCounts) == maxStems {
		a.foldAll(n)
		return
	}

	if n.stemCounts == nil {
		n.stemCounts = make(map[string]int)
	}
	n.stemCounts[stem] = maxNumberedSiblings + 1

	for name, child := range n.literalChildren {
		if string(appendStem(nil, name)) == stem {
			delete(n.literalChildren, name)
			a.mergeSubtree(a.wildcardChild(n), child)
		}
	}
}

// foldAll merges all children of n into the wildcard child. Future names go there too.
func (a *Aggregator[C]) foldAll(n *node[C]) {
	children := n.literalChildren
	n.literalChildren = nil
	n.stemCounts = nil
	n.allFolded = true
	for _, child := range children {
		a.mergeSubtree(a.wildcardChild(n), child)
	}
}

// mergeSubtree moves the counters and children of a detached node (from) to a node of the trie (into).
func (a *Aggregator[C]) mergeSubtree(into, from *node[C]) {
	a.nodeCount--
	switch {
	case into.counters == nil:
		into.counters = from.counters
	case from.counters != nil:
		a.merge(into.counters, from.counters)
	}

	if from.allFolded {
		a.foldAll(into)
	}
	for stem, count := range from.stemCounts {
		if count > maxNumberedSiblings {
			a.foldStem(into, stem)
		}
	}

	for name, child := range from.literalChildren {
		a.mergeSubtree(a.childOf(into, name), child)
	}
	if from.wildcard != nil {
		a.mergeSubtree(a.wildcardChild(into), from.wildcard)
	}
}

// shrink folds the largest branches until at most maxNodes/2 nodes remain, so that it rarely has to run.
func (a *Aggregator[C]) shrink() {
	for a.nodeCount > maxNodes/2 {
		_, crowded := a.root.deepestLargeFork(a.nodeCount / 2)
		a.foldAll(crowded)
	}
}

// deepestLargeFork picks a node to fold. It returns the size of the subtree at n, and the deepest node in it
// that has several children and a subtree of at least minSize-maxDepth nodes. Subtracting maxDepth allows for
// a chain of single-child nodes above that node.
func (n *node[C]) deepestLargeFork(minSize int) (size int, fork *node[C]) {
	children := slices.Collect(maps.Values(n.literalChildren))
	if n.wildcard != nil {
		children = append(children, n.wildcard)
	}

	size = 1
	largest := 0
	for _, child := range children {
		below, found := child.deepestLargeFork(minSize)
		if found != nil && below > largest {
			fork, largest = found, below
		}
		size += below
	}

	if fork == nil && len(children) > 1 && size >= minSize-maxDepth {
		fork = n
	}
	return size, fork
}
