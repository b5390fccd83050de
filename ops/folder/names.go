package folder

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// The files that stand for no znode. No name of a znode becomes one of these.
const (
	Value = ".value"         // holds the value of a znode that is a directory
	Owner = ".zooctl-mirror" // holds the path of the znode
	ACLs  = ".zooctl-acl"    // holds the access control lists
)

// Name returns the file or directory of a znode, relative to the folder. below is the znode's path relative to
// the top; the top itself has the path "" and the name ".".
func Name(below string) string {
	below = strings.TrimPrefix(below, "/")
	if below == "" {
		return "."
	}
	parts := strings.Split(strings.ReplaceAll(below, "%", "%25"), "/")
	for i, p := range parts {
		if rest, ok := strings.CutPrefix(p, "."); ok {
			parts[i] = "%2E" + rest
		}
	}
	return strings.Join(parts, "/")
}

// znodeOf returns the name of the znode that a file or directory stands for.
func znodeOf(file string) (string, error) {
	name, err := url.PathUnescape(file)
	if err != nil {
		return "", fmt.Errorf(`"%%" in a name is written "%%25"`)
	}
	if strings.Contains(name, "/") {
		return "", fmt.Errorf("no znode has a %q in its name", "/")
	}
	return name, ops.CheckPath("/" + name)
}
