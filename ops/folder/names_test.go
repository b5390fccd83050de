package folder

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

// FuzzName: every name of a znode has one file, which no name reserves, and a file stands for no znode that
// ZooKeeper refuses.
func FuzzName(f *testing.F) {
	for _, name := range []string{"a", ".value", "%", "%2E", "..a", "a/b", "%2f", "ü", "\x00", "%zz", "%C3"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if ops.CheckPath("/"+name) == nil && name != "" && !strings.Contains(name, "/") {
			file := Name("/" + name)
			back, err := unescapeName(file)
			if back != name || err != nil || strings.HasPrefix(file, ".") || strings.Contains(file, "/") {
				t.Errorf("%q is the file %q, and that the znode %q: %v", name, file, back, err)
			}
		}
		if znode, err := unescapeName(name); err == nil && name != "" && (znode == "" || strings.Contains(znode, "/") || ops.CheckPath("/"+znode) != nil) {
			t.Errorf("the file %q stands for %q", name, znode)
		}
	})
}
