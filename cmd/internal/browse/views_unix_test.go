//go:build linux || darwin

package browse_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestSearchingAZnodeValueScrollsToEachMatch(t *testing.T) {
	servers := clustertest.Start(t, 1)
	var value strings.Builder
	for line := 1; line <= 900; line++ {
		fmt.Fprintf(&value, "line %d%s\n", line, map[int]string{40: " has a Needle", 800: " has a needle, and a needle"}[line])
	}
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/text": value.String()})

	s := browse(t, 80, 24, servers, "", "/text")
	s.Shows("│ line 1")
	s.Send("\rxiz:.") // unbound keys are ignored
	s.Shows("lines 1-21 of 900")

	s.Send("/needle\r")
	s.Shows(`match 1 of 3 for "needle"`)
	s.Shows("line 40 has a Needle")
	s.Send("nn")
	s.Shows("match 3 of 3")
	s.Shows("line 800 has a needle")
	s.Send("n")
	s.Shows("line 40 has")
	s.Send("N")
	s.Shows("line 800 has")

	s.Send("gff/needle\r") // the search starts at the current page
	s.Shows("match 2 of 3")

	s.Send("/thread\rG")
	s.Shows(`no match for "thread"`)
	s.Shows("-900 of 900, 100%")

	s.Send("?")
	s.Shows("In the tree")
	s.Send(esc)
	s.Shows("-900 of 900, 100%")
	s.Send(esc)
	s.Shows("q quit")
}

func TestBrowseSortsAndFiltersChildren(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/ids/node-1": "", "/ids/node-2/a": "", "/ids/node-10/b": "", "/ids/node-11": ""})
	s := browse(t, 60, 24, servers, "", "/ids")

	lists := func(want string) {
		t.Helper()
		s.Until(want, func() bool {
			var names []string
			for _, m := range regexp.MustCompile(`(?m)^ {4}[ ▸▾]+(\S+)`).FindAllStringSubmatch(s.Text(), -1) {
				names = append(names, m[1])
			}
			return strings.Join(names, " ") == want
		})
	}

	lists("node-1 node-2 node-10 node-11")
	s.Send("jjl")
	lists("node-1 node-2 a node-10 node-11")

	s.Send("/node\r")
	s.Shows("match 1 of 4")
	s.Send("nv")
	s.Shows("\n/ids/node-2\n")

	s.Send(esc + esc + "kfE-1")
	lists("node-1 node-10 node-11")
	s.Shows("3 of 4")
	s.Send("0\rl")
	lists("node-10 b")

	createZnodes(t, conn, map[string]string{"/ids/node-100": "", "/ids/node-3": ""})
	lists("node-10 b node-100")
	s.Send(esc)
	lists("node-1 node-2 node-3 node-10 b node-11 node-100")

	s.Send("kfnothing")
	lists("")
	s.Send(esc)
	lists("node-1 node-2 node-3 node-10 node-11 node-100")
}

func TestNoColorVariableDisablesJSONHighlighting(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/json": `{"port":8080}`})
	for noColor, want := range map[string]bool{"": true, "yes": false} {
		t.Setenv("NO_COLOR", noColor)
		s := browse(t, 80, 24, servers, "", "/json")
		s.Shows(`"port": 8080`)
		assert.Equal(t, want, regexp.MustCompile(`[\[;]35m8080`).MatchString(s.Seen()), "use of colour with NO_COLOR=%q in %q", noColor, s.Seen())
	}
}

func TestBrowseScrollsToTheChildrenOfItsArgument(t *testing.T) {
	t.Parallel()
	servers, znodes := clustertest.Start(t, 1), map[string]string{"/z/first-child": "", "/z/last-child": ""}
	for name := 'a'; name < 'z'; name++ {
		znodes["/"+string(name)] = ""
	}
	createZnodes(t, testzk.Dial(t, servers), znodes)
	browse(t, 60, 12, servers, "", "/z").Shows("last-child")
}
