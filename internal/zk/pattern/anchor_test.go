package pattern

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestAnchorCoversSharedComponents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, dir, anchor, root string }{
		{"/a/*/x*", "/", "", "/a"},
		{"/*", "/", "", "/"},
		{"/a/*/x*", "/a", "", "/a"},
		{"/a/*/x*", "/a/*", "/a/*", "/a/*"},
		{"/a/*/x/y*/z", "/a/*/sub", "/a/*", "/a/*/x"},
		{"/a/*", "/a/*/sub", "/a/*", "/a/*"},
		{"/a/*x", "/a/*", "", "/a"},
		{"/b/*/x", "/a/*", "", "/b"},
		{"/a/*\x00/x", "/", "", "/a"},
		{"", "/a/*", "", ""},
	} {
		text := Anchor(c.text, c.dir)
		anchor, _ := CutAnchor(text)
		assert.Equal(t, c.anchor, anchor, "anchor of %q in %s", c.text, c.dir)
		assert.Equal(t, c.root, Root(text), "Root of %q in %s", c.text, c.dir)
		assert.Equal(t, c.text, Plain(text), "Plain of %q in %s", c.text, c.dir)
	}
}

// FuzzAnchor checks that a pattern below the current znode matches there and nowhere else, whatever the znode's name.
func FuzzAnchor(f *testing.F) {
	f.Add("*.example.com", "www.example.com")
	f.Add("*", `\*`)
	f.Add("**", "a")
	f.Add("v[", "v")
	f.Add(`CORP\alice`, "CORPalice")

	f.Fuzz(func(t *testing.T, name, sibling string) {
		for _, n := range []string{name, sibling} {
			if _, err := ParseName(Escape(n)); err != nil || strings.Contains(n, anchorMark) {
				return // not the name of a znode
			}
		}
		dir, other := "/"+name, "/"+sibling

		assert.False(t, HasMeta(Anchor(dir+"/child", dir)), "whether child is a pattern in %s", dir)

		p := must.Get(ParsePath(Anchor(dir+"/*", dir)))(t)
		assert.True(t, p.Match(dir+"/child"), "whether * in %s matches its child", dir)
		assert.False(t, p.MatchesAll(), "whether * in %s matches everything", dir)
		assert.Equal(t, dir == other, p.Match(other+"/child"), "whether * in %s matches a child of %s", dir, other)
		assert.Equal(t, dir == other, p.Reaches(other), "whether * in %s reaches %s", dir, other)
	})
}
