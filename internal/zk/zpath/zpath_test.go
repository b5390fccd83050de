package zpath

import "testing"

func TestPathsAreComparedByWholeNames(t *testing.T) {
	for _, c := range []struct {
		path, root    string
		within, below bool
	}{
		{"/a", "/a", true, false},
		{"/a/b/c", "/a", true, true},
		{"/apples", "/app", false, false},
		{"/a", "/a/b", false, false},
		{"/", "/a", false, false},
		{"/a", "/", true, true},
		{"/", "/", true, false},
		{"/a", "", true, true},
		{"/", "", true, false},
	} {
		if Within(c.path, c.root) != c.within || Within([]byte(c.path), c.root) != c.within || IsDescendant(c.path, c.root) != c.below {
			t.Errorf("%q in %q: want within %t, below %t", c.path, c.root, c.within, c.below)
		}
	}
}
