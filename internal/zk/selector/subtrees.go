package selector

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// list matches several paths in one word, as other programs take them.
var list = lazyregexp.New(`[,;| ]/|\{.*,.*\}`)

// subtrees is a pattern for subtrees to leave alone.
type subtrees struct {
	*Selector

	flag, text string
	pattern    *pattern.Path
	spellings  []string // text, and what stands for it in another tree
}

// AddSubtrees adds the value of a flag that names subtrees. nothing ends its warning, as in "no znode". A malformed
// pattern is left out.
func (t *Tally) AddSubtrees(flag, text, nothing string) {
	p, err := pattern.Subtrees(text)
	if err != nil {
		return
	}
	miss := fmt.Sprintf("%s %s matches %s", flag, text, nothing)
	if list().MatchString(text) {
		miss += ": a pattern is no list, so give each subtree its own " + flag
	}
	s := t.Add(miss)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.subtrees = append(t.subtrees, &subtrees{s, flag, text, p, []string{text}})
}

func (t *Tally) patterns() []*subtrees {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.subtrees)
}

// HitPattern records a match of a pattern, in one of its spellings.
func (t *Tally) HitPattern(spelling string) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.subtrees {
		if slices.Contains(s.spellings, spelling) {
			s.Hit()
		}
	}
}

// HasPendingPatterns reports whether a pattern that can match has no hit yet.
func (t *Tally) HasPendingPatterns() bool {
	return slices.ContainsFunc(t.patterns(), func(s *subtrees) bool { return s.isPending() })
}

// CheckReach names the patterns that can match nothing in the trees at root and others, and those that leave
// nothing of the first.
func (t *Tally) CheckReach(root string, others ...string) {
	roots := slices.Compact(append([]string{root}, others...))
	for _, s := range t.patterns() {
		switch {
		case s.pattern.Covers(root):
			t.name(s.Selector, fmt.Sprintf("%s %s matches all of %s", s.flag, s.text, root))
		case !slices.ContainsFunc(roots, s.pattern.Reaches):
			t.name(s.Selector, fmt.Sprintf("%s %s can match nothing in %s: a pattern is the whole path, such as %s",
				s.flag, s.text, strings.Join(roots, " or "), wholePath(root, s.text)))
		}
	}
}

// wholePath guesses what a pattern outside root was meant to be. One that has root in it begins with a chroot.
func wholePath(root, text string) string {
	if at := strings.Index(text, pattern.Escape(root)+"/"); at > 0 {
		return text[at:]
	}
	return pattern.Below(root, text)
}

// ForBothTrees returns patterns for the tree at root that also cover what the given ones do in the tree at other.
// A pattern that covers all of other does not count there: /**/tmp is not meant for the whole copy at /tmp/app.
func (t *Tally) ForBothTrees(patterns []string, root, other string) []string {
	both := slices.Clone(patterns)
	for _, text := range patterns {
		if p, err := pattern.Subtrees(text); err != nil || root == other || p.Covers(other) {
			continue
		}
		rebased := pattern.Rebase([]string{text}, other, root)
		both = append(both, rebased...)
		for _, s := range t.patterns() {
			t.mu.Lock()
			if s.text == text && len(rebased) > 0 && !slices.Contains(s.spellings, rebased[0]) {
				s.spellings = append(s.spellings, rebased...)
			}
			t.mu.Unlock()
		}
	}
	return both
}

// Misspelt is a pattern without a hit, as it would be read from the root of a tree, the way git and rsync read theirs.
type Misspelt struct {
	Flag, Given, Meant string

	*pattern.Path // of Meant
}

// FromRoot returns the patterns without a hit, read from root, or without the chroot if they begin with it.
func (t *Tally) FromRoot(root, chroot string) (all []Misspelt) {
	for _, s := range t.patterns() {
		meant := pattern.Below(root, s.text)
		if rest, ok := strings.CutPrefix(s.text, pattern.Escape(chroot)+"/"); ok && strings.HasPrefix("/"+rest, strings.TrimSuffix(pattern.Escape(root), "/")+"/") {
			meant = "/" + rest
		}
		if p, err := pattern.Subtrees(meant); err == nil && !s.hit.Load() {
			all = append(all, Misspelt{s.flag, s.text, meant, p})
		}
	}
	return all
}
