package selector

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func FuzzListMembersAreSinglePaths(f *testing.F) {
	for _, seed := range []string{"/a,/b", "/a/{b,{c,d}}/e", "/a/b, c", "/{,}", "/" + strings.Repeat("{a,b}", 40)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, member := range splitPathList(text) {
			assert.True(t, strings.HasPrefix(member, "/"), "element of splitPathList(%q): got %q, want the prefix %q", text, member, "/")
			assert.NotContains(t, member, ",", "element of splitPathList(%q)", text)
		}
	})
}
