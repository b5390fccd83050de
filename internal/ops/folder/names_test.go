package folder

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

// FuzzName checks that every znode name can be converted to a file name and back, and that the file name is not one
// reserved for metadata. No file name may convert to an invalid znode name.
func FuzzName(f *testing.F) {
	for _, name := range []string{"a", ".value", "%", "%2E", "..a", "a/b", "%2f", "ü", "\x00", "%zz", "%C3"} {
		f.Add(name)
	}

	f.Fuzz(func(t *testing.T, name string) {
		if ops.CheckPath("/"+name) == nil && name != "" && !strings.Contains(name, "/") {
			file := Name("/" + name)
			back, err := unescapeName(file)
			assert.NoError(t, err, "file name %q for the znode %q", file, name)
			assert.Equal(t, name, back, "file name %q for the znode %q", file, name)
			assert.False(t, strings.HasPrefix(file, "."), "file name %q for the znode %q", file, name)
			assert.NotContains(t, file, "/", "file name %q for the znode %q", file, name)
		}

		znode, err := unescapeName(name)
		if err == nil && name != "" {
			assert.NotEmpty(t, znode, "unescapeName(%q)", name)
			assert.NotContains(t, znode, "/", "unescapeName(%q)", name)
			assert.NoError(t, ops.CheckPath("/"+znode), "unescapeName(%q)", name)
		}
	})
}
