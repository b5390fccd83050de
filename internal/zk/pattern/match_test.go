package pattern

import (
	"strings"
	"testing"
)

func TestMatchTakesOnlyThePathItself(t *testing.T) {
	for text, paths := range map[string][2]string{
		"/":            {"/", "/a a"},
		"/a":           {"/a", "/ /a/b /ab"},
		"/a/*":         {"/a/b /a/.b", "/a /a/b/c"},
		"/a/**":        {"/a/b /a/b/c /a/b/", "/a /b/c"},
		"/**/x":        {"/x /a/x /x/x /a/x/b/x", "/ /x/a /a/x/b"},
		"/**/a/b/**/c": {"/a/b/c /a/a/b/x/c/c", "/a/b /a/b/c/d /a/c"},
	} {
		p, err := ParsePath(text)
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range []bool{true, false} {
			for path := range strings.FieldsSeq(paths[i]) {
				if p.Match(path) != want {
					t.Errorf("%s on %s: want %v", text, path, want)
				}
			}
		}
	}
}
