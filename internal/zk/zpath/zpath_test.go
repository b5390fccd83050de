package zpath

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDescendantCheckComparesWholePathComponents(t *testing.T) {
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
		assert.Equal(t, c.within, Within(c.path, c.root), "Within(%q, %q)", c.path, c.root)
		assert.Equal(t, c.within, Within([]byte(c.path), c.root), "Within([]byte(%q), %q)", c.path, c.root)
		assert.Equal(t, c.below, IsDescendant(c.path, c.root), "IsDescendant(%q, %q)", c.path, c.root)
	}
}
