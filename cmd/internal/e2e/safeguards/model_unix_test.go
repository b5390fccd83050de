//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// model generates random trees and commands, and tracks the expected state of the znodes.
type model struct {
	*operator

	random *rand.Rand
	want   snapshot // the tree before the next command
	values int
}

func (m *model) value() string {
	m.values++
	return fmt.Sprintf(`{"n":%d}`, m.values)
}

func (m *model) oneOf(all ...string) string { return all[m.random.IntN(len(all))] }

func (m *model) anyPath() string {
	path := ""
	for range 1 + m.random.IntN(3) {
		path += "/" + m.oneOf("a", "b", "ab", "k")
	}
	return path
}

// existing returns the paths of the znodes below the chroot /one, relative to that chroot.
func (m *model) existing() []string {
	var paths []string
	for _, path := range slices.Sorted(maps.Keys(m.want)) {
		if strings.HasPrefix(path, "/one/") {
			paths = append(paths, strings.TrimPrefix(path, "/one"))
		}
	}
	return paths
}

// refill adds or deletes znodes so that the test has between 10 and about 60 of them. Some get null or empty data.
func (m *model) refill() {
	m.want = m.snapshot()
	if len(m.want) > 60 {
		m.other.Remove(m.t.Context(), "/", ops.RemoveOptions{Recursive: true, NoPreserveRoot: true})
		m.create("/two", "")
		m.want = nil
	}
	for len(m.existing()) < 10 {
		m.other.Create(m.t.Context(), "/one"+m.anyPath(), []byte(m.value()), ops.CreateOptions{Parents: true})
		m.other.Create(m.t.Context(), "/one"+m.anyPath(), nil, ops.CreateOptions{Parents: true, NullData: true})
		m.want = m.snapshot()
	}
}

// modelCommand pairs a command line with a regular expression for the paths that it may change. The placeholders
// P and Q stand for existing paths, N for an arbitrary path, and V for a new value.
type modelCommand struct {
	line, selects string
	terminalOnly  bool // the command can be undone only if it was run on a terminal
}

var modelCommands = []modelCommand{
	{"rm P", "/oneP", true},
	{"rm -r P Q", "/one(P|Q)(/.*)?", false},
	{"rm -r P/[!k]*", "/oneP/[^k].*", false},
	{"rm P/**", "/oneP/.*", false},
	{"find / P --name a* --name *b --delete", "/one.*/ab", false},
	{"set P V", "/oneP", true},
	{"set --create N V", "/oneN", true},
	{"update P --field .n=V", "/oneP", true},
	{"edit P --yes", "/oneP", false},
	{"txn ~/txn", "/one(P|Q|P/s-[0-9]+)", false},
	{"acl add -r P ip:10.0.0.1:r", "/oneP(/.*)?", false},
	{"acl set P/* world:anyone ip:10.0.0.2:r", "/oneP/[^/]*", false},
	{"import ~/tree.json N --overwrite", "/oneN(/.*)?", false},
	{"apply ~/tree.json P --prune --ignore P/k/", "/oneP(/[^k].*)?", false},
	{"cp P N --overwrite", "/oneN(/.*)?", false},
	{"mv P N", "/one(P|N)(/.*)?", false},
	{"mv P two:N", "(/oneP|/twoN)(/.*)?", false},
}
