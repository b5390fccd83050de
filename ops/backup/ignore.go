package backup

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

// Ignore specifies which differences between znodes to disregard.
type Ignore struct {
	ACL bool
	// Counters makes [Without] drop the [Counters], which can change even if the data does not.
	Counters bool
	// Newline ignores the trailing newline that editors add to files. An import does not add one to a value
	// that has none.
	Newline bool
	// Paths lists globs, which may include "**". Matching znodes and their descendants are ignored. When two
	// trees are compared, a glob may match the path in either tree.
	Paths []string
}

// Check returns an error if a pattern is malformed.
func (ig Ignore) Check() error {
	_, err := parseSubtrees(ig.Paths)
	return err
}

// subtreeMatcher matches paths against the globs in [Ignore.Paths].
type subtreeMatcher struct {
	texts    []string
	patterns []*pattern.Path
	tally    *selector.Tally // counts the matches of each pattern; may be nil
}

func parseSubtrees(patterns []string) (subtreeMatcher, error) {
	s := subtreeMatcher{texts: patterns}
	for _, text := range patterns {
		p, err := pattern.ParseSubtrees(text)
		if err != nil {
			return subtreeMatcher{}, err
		}
		s.patterns = append(s.patterns, p)
	}
	return s, nil
}

// parseTrackedSubtrees is like parseSubtrees but records matches in the selector.Tally of ctx, so that the
// user can be warned about patterns that match nothing.
func parseTrackedSubtrees(ctx context.Context, patterns []string) (subtreeMatcher, error) {
	s, err := parseSubtrees(patterns)
	s.tally = selector.From(ctx)
	return s, err
}

// covers reports whether path or one of its ancestors matches a pattern, and records each match in s.tally.
func (s subtreeMatcher) covers(path string) (covered bool) {
	for i, p := range s.patterns {
		if p.Covers(path) {
			covered = true
			s.tally.HitPattern(s.texts[i])
		}
	}
	if len(s.patterns) > 0 {
		s.tally.SeePath(path)
	}
	return covered
}

// isTopmostMatch reports whether path is the root of an ignored subtree rather than one of its descendants. s
// must cover path. root is the root of the whole tree.
func (s subtreeMatcher) isTopmostMatch(path, root string) bool {
	return path == root || !s.covers(ops.Parent(path))
}

// Without returns a tree without the ignored ACLs and subtrees. It marks those subtrees as omitted, so
// that a plan neither writes nor deletes there.
func Without(t Tree, ignore Ignore) Tree {
	if len(ignore.Paths) == 0 && !ignore.ACL && !ignore.Counters {
		return t
	}
	return &filteredTree{Tree: t, ignore: ignore}
}

// filteredTree is the [Tree] returned by [Without].
type filteredTree struct {
	Tree

	ignore Ignore
}

// Nodes yields the znodes of the tree.
func (f *filteredTree) Nodes(ctx context.Context) iter.Seq2[Node, error] {
	return f.filter(ctx, f.Tree.Nodes(ctx))
}

func (f *filteredTree) filter(ctx context.Context, nodes iter.Seq2[Node, error]) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		omit, err := parseTrackedSubtrees(ctx, f.ignore.Paths)
		if err != nil {
			yield(Node{}, err)
			return
		}

		for n, err := range nodes {
			if err == nil && omit.covers(n.Path) {
				if !omit.isTopmostMatch(n.Path, f.Root()) {
					continue
				}
				n = Node{Path: n.Path, Omitted: true}
			}

			if n.Path == f.Root() {
				n.ignoredPatterns = slices.Concat(n.ignoredPatterns, f.ignore.Paths)
			}
			if f.ignore.Counters {
				n.Counters = Counters{}
			}
			if f.ignore.ACL {
				n.dropACL()
			}

			if !yield(n, err) {
				return
			}
		}
	}
}

func (ig Ignore) sameData(a, b []byte) bool {
	if ig.Newline {
		a, b = withoutNewline(a), withoutNewline(b)
	}
	return bytes.Equal(a, b)
}

func endsWithNewline(data []byte) bool  { return bytes.HasSuffix(data, []byte("\n")) }
func withoutNewline(data []byte) []byte { return bytes.TrimSuffix(data, []byte("\n")) }
