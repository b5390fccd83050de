package pattern

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestGlobMustMatchTheWholePath(t *testing.T) {
	for text, paths := range map[string][2]string{
		"/":            {"/", "/a a"},
		"/a":           {"/a", "/ /a/b /ab"},
		"/a/*":         {"/a/b /a/.b", "/a /a/b/c"},
		"/a/**":        {"/a/b /a/b/c /a/b/", "/a /b/c"},
		"/**/x":        {"/x /a/x /x/x /a/x/b/x", "/ /x/a /a/x/b"},
		"/**/a/b/**/c": {"/a/b/c /a/a/b/x/c/c", "/a/b /a/b/c/d /a/c"},
	} {
		p := must.Get(ParsePath(text))(t)
		for i, want := range []bool{true, false} {
			for path := range strings.FieldsSeq(paths[i]) {
				assert.Equal(t, want, p.Match(path), "whether %s matches %s", text, path)
			}
		}
	}
}
