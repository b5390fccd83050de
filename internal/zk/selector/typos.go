package selector

import (
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/similar"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// patternComponent tracks one component of a subtree pattern, to tell a typo from a znode that is merely absent.
type patternComponent struct {
	parent pattern.Path // the preceding components
	name   pattern.Name
	text   string

	matched, sawSimilarName bool
}

// addSpelling registers text as one way to write the pattern, and tracks its components for typo detection.
func (s *subtreePattern) addSpelling(text string) {
	s.spellings = append(s.spellings, text)
	p, err := pattern.ParseSubtrees(text)
	if err != nil {
		return
	}
	texts := strings.Split(text, "/")[1:]
	for i, name := range p.Parts {
		if !name.MatchesAll() {
			s.components = append(s.components, &patternComponent{parent: pattern.Path{Parts: p.Parts[:i]}, name: name, text: strings.Trim(texts[i], "*")})
		}
	}
}

// SeePath records that a znode exists, so that a pattern with a similar name is recognized as a typo.
func (t *Tally) SeePath(znode string) {
	if t == nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.subtrees {
		if s.isPending() {
			for _, n := range s.components {
				n.observe(znode)
			}
		}
	}
}

func (c *patternComponent) observe(znode string) {
	if c.matched || !c.isChildOfParent(znode) {
		return
	}
	name := path.Base(znode)
	c.matched = c.name.Match(name)
	c.sawSimilarName = c.sawSimilarName || similar.Closest(c.text, []string{name}) != ""
}

func (c *patternComponent) isChildOfParent(znode string) bool {
	if parts := c.parent.Parts; len(parts) > 0 && parts[len(parts)-1].AnyLevels() {
		return c.parent.Match(znode) // a final "**" needs at least one level, which is the znode itself
	}
	return c.parent.Match(path.Dir(znode))
}

// looksLikeTypo reports whether a component of s matched no znode, although a znode in its position has a
// similar name.
func (t *Tally) looksLikeTypo(s *subtreePattern) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(s.components, func(n *patternComponent) bool { return n.sawSimilarName && !n.matched })
}
