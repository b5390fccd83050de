package selector

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// pathListSyntax matches an argument that contains several paths, in list syntaxes that other programs
// accept.
var pathListSyntax = lazyregexp.New(`[,;|\s]/|\{.*,.*\}`)

// subtreePattern is a selector for subtrees to exclude.
type subtreePattern struct {
	*Selector

	flag, text string
	pattern    *pattern.Path
	spellings  []string            // text, and its equivalents rebased from another tree
	components []*patternComponent // the components of all spellings
}

// AddSubtrees registers the subtree pattern text, which the user passed with flag. noMatchPhrase, such as "no
// znode", completes the warning "FLAG TEXT matches ...". Malformed patterns are ignored.
func (t *Tally) AddSubtrees(flag, text, noMatchPhrase string) {
	p, err := pattern.ParseSubtrees(text)
	if err != nil {
		return
	}

	noMatchWarning := fmt.Sprintf("%s %s matches %s", flag, text, noMatchPhrase)
	if pathListSyntax().MatchString(text) {
		noMatchWarning += ": a pattern cannot list several paths, so give each subtree its own " + flag
	}
	s := &subtreePattern{Selector: t.Add(noMatchWarning), flag: flag, text: text, pattern: p}
	s.addSpelling(text)
	s.mayMatchNothing = func() bool {
		return (t.Unattended || t.partialSearch.Load()) && !pathListSyntax().MatchString(text) && !t.looksLikeTypo(s)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.subtrees = append(t.subtrees, s)
}

func (t *Tally) patterns() []*subtreePattern {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.subtrees)
}

// HitPattern records a match for a pattern, identified by its original or rebased text.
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

// HasPendingPatterns reports whether any subtree pattern has neither matched nor been warned about.
func (t *Tally) HasPendingPatterns() bool {
	return slices.ContainsFunc(t.patterns(), func(s *subtreePattern) bool { return s.isPending() })
}

// NotePartialSearch records that some znodes were not tested against the subtree patterns. An unmatched
// pattern might have matched one of those znodes, so it gets a warning only if it looks like a mistake.
func (t *Tally) NotePartialSearch() { t.partialSearch.Store(true) }

// NameUnmatchedPatterns calls warn for each unmatched subtree pattern, even if the pattern does not look like
// a mistake. Call it before deleting znodes that a pattern may have been meant to protect.
func (t *Tally) NameUnmatchedPatterns(warn func(string)) {
	for _, s := range t.patterns() {
		if !s.matched.Load() && !s.warned.Swap(true) {
			warn(s.noMatchWarning)
		}
	}
}

// CheckReach warns about patterns that exclude all of root, and about patterns that cannot match anything
// below root or others.
func (t *Tally) CheckReach(root string, others ...string) {
	roots := slices.Compact(append([]string{root}, others...))
	for _, s := range t.patterns() {
		switch {
		case s.pattern.Covers(root):
			t.warnOnce(s.Selector, fmt.Sprintf("%s %s matches all of %s", s.flag, s.text, root))
		case !slices.ContainsFunc(roots, s.pattern.Reaches):
			t.warnOnce(s.Selector, fmt.Sprintf("%s %s cannot match anything in %s: a pattern must match the absolute znode path without any chroot, such as %s",
				s.flag, s.text, strings.Join(roots, " or "), suggestFullPath(root, s.text)))
		}
	}
}

// suggestFullPath guesses the intended form of a pattern that lies outside root. If the pattern contains
// root, the text before that is assumed to be a chroot. Otherwise the pattern is assumed to be relative to
// root.
func suggestFullPath(root, text string) string {
	if at := strings.Index(text, pattern.Escape(root)+"/"); at > 0 {
		return text[at:]
	}
	return pattern.JoinRoot(root, text)
}

// ForBothTrees returns patterns plus their equivalents rebased from other to root, so that the user can write
// a pattern for either tree. A pattern that covers all of other is not rebased: /**/tmp is not meant to
// exclude a whole copy stored at /tmp/app.
func (t *Tally) ForBothTrees(patterns []string, root, other string) []string {
	both := slices.Clone(patterns)
	for _, text := range patterns {
		if p, err := pattern.ParseSubtrees(text); err != nil || root == other || p.Covers(other) {
			continue
		}

		rebased := pattern.Rebase([]string{text}, other, root)
		both = append(both, rebased...)
		for _, s := range t.patterns() {
			t.mu.Lock()
			if s.text == text && len(rebased) > 0 && !slices.Contains(s.spellings, rebased[0]) {
				for _, spelling := range rebased {
					s.addSpelling(spelling)
				}
			}
			t.mu.Unlock()
		}
	}
	return both
}

// PatternSuggestion pairs an unmatched pattern (Given) with the pattern that the user probably intended (Meant).
// Typically the user wrote it relative to the tree's root, as git and rsync would interpret it.
type PatternSuggestion struct {
	Flag, Given, Meant string
	List               string // if Given lists several paths: the flag repeated for each path, quoted for sh

	*pattern.Path // Meant, parsed
}

// FromRoot suggests a correction for each unmatched pattern. It strips a leading chroot if there is one, and
// otherwise interprets the pattern relative to root.
func (t *Tally) FromRoot(root, chroot string) (all []PatternSuggestion) {
	for _, s := range t.patterns() {
		meant := pattern.JoinRoot(root, s.text)
		if rest, ok := strings.CutPrefix(s.text, pattern.Escape(chroot)+"/"); ok && strings.HasPrefix("/"+rest, strings.TrimSuffix(pattern.Escape(root), "/")+"/") {
			meant = "/" + rest
		}
		if p, err := pattern.ParseSubtrees(meant); err == nil && !s.matched.Load() {
			all = append(all, PatternSuggestion{Flag: s.flag, Given: s.text, Meant: meant, Path: p})
		}
	}
	return all
}
