package selector

import (
	"strings"
	"testing"
)

func FuzzListMembersAreSinglePaths(f *testing.F) {
	for _, seed := range []string{"/a,/b", "/a/{b,{c,d}}/e", "/a/b, c", "/{,}", "/" + strings.Repeat("{a,b}", 40)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, member := range splitPathList(text) {
			if !strings.HasPrefix(member, "/") || strings.Contains(member, ",") {
				t.Errorf("%q has the member %q", text, member)
			}
		}
	})
}
