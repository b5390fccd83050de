//go:build linux || darwin

package repl_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

var parent, worker = palette.Parent.Paint("parent"), palette.Ephemeral.Paint("worker")

// colouredLines lists lines to type into the zooctl shell, each with coloured text that must then appear on screen.
var colouredLines = []struct{ line, shows string }{
	{"alias l ls", palette.Command.Paint("alias") + " l ls"},
	{"l", palette.Command.Paint("l")},
	{"gte /app", palette.Bad.Paint("gte") + " /app"},
	{"getAcl /app", palette.Command.Paint("getAcl") + " /app"},
	{"zooctl cat /app", palette.Command.Paint("zooctl") + " " + palette.Command.Paint("cat") + " /app"},
	{"-o json acl get /app", " json " + palette.Command.Paint("acl") + " " + palette.Command.Paint("get") + " /app"},
	{"acl gte /app", palette.Command.Paint("acl") + " " + palette.Bad.Paint("gte") + " /app"},
	{"reconfig -v x -remove 9", palette.Flag.Paint("-v") + " x " + palette.Flag.Paint("-remove") + " 9"},
	{"undo 99", palette.Command.Paint("undo") + " 99"},
	{"get /nowhere", palette.Bad.Paint("zooctl: get /nowhere: no such znode")},
	{"ls /app", parent + "/  " + worker + "*\r\n"},
	{"ls -1 /app", parent + "\r\n" + worker + "\r\n"},
	{"ls -l /app", worker + "  14 B"},
	{"ls -R /app", palette.Parent.Paint("/app/parent") + "\r\n/app/parent/child\r\n" + palette.Ephemeral.Paint("/app/worker")},
	{"ls /app | cat", "parent\r\nworker\r\n"},
	{"tree --values /app", worker + palette.Faint.Paint(" = ") + palette.String.Paint(`{ "host": "db1" }`)},
	{"tree --depth 1 /app", parent + "\r\n"},
	{"tree -l /app", worker + palette.Faint.Paint("  14 B")},
	{"grep db1 /app", `{"host":"` + palette.Match.Paint("db1") + `"}`},
	{"rm /app", palette.Hint.Paint("hint:")},
}

// anyColour matches a sequence that sets the colour of text or its background.
var anyColour = regexp.MustCompile(`\x1b\[([0-9]+;)*([349][0-8]|10[0-7])[;m]`)

func TestTheShellHasColoursUnlessNoColorIsSet(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/app/parent/child")
	must.Get(conn.Create(t.Context(), "/app/worker", []byte(`{"host":"db1"}`), ops.CreateOptions{Ephemeral: true}))(t)

	for _, noColor := range []string{"", "yes"} {
		t.Setenv("NO_COLOR", noColor)
		w := shellOn(t, servers)
		for _, c := range colouredLines {
			before := len(w.Seen())
			w.Send(c.line + "\r!echo $((6*7))\r")
			w.Until("the end of "+c.line, func() bool {
				_, after, _ := strings.Cut(w.Seen()[before:], "42\r\n")
				return strings.Contains(after, "/> ")
			})
			if noColor == "" {
				assert.Contains(t, w.Seen()[before:], c.shows, "output of %q", c.line)
			}
		}

		assert.Equal(t, noColor == "", anyColour.MatchString(w.Seen()), "use of colour with NO_COLOR=%q", noColor)
	}
}

func TestZkCliCommandsAreHighlightedAsValid(t *testing.T) {
	t.Setenv("NO_COLOR", "")
	w := shellOn(t, clustertest.Start(t, 1))
	for _, zk := range zkcompat.ZkCli() {
		w.Send("\x15" + zk.Name + " ")
		w.Until(zk.Name+" as a command", func() bool { return strings.Contains(w.Seen(), palette.Command.Paint(zk.Name)+" ") })
	}
}

func TestCompletionMenuUsesSameZnodeColoursAsLs(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/app/parent/child", "/app/simple")
	must.Get(conn.Create(t.Context(), "/app/worker", nil, ops.CreateOptions{Ephemeral: true}))(t)

	for _, noColor := range []string{"", "yes"} {
		t.Setenv("NO_COLOR", noColor)
		w := shellOn(t, servers)
		w.Send("get /app/")
		w.Shows("0 B, 1 child")
		w.Shows("/app/worker  0 B")

		for name, style := range map[string]palette.Style{"parent": palette.Parent, "worker": palette.Ephemeral, "simple": palette.Plain} {
			if noColor != "" {
				style = palette.Plain
			}
			var got palette.Style
			for _, found := range regexp.MustCompile(`\x1b\[0m(?:\x1b\[([0-9;]+)m)? /app/`+name).FindAllStringSubmatch(w.Seen(), -1) {
				got = palette.Style(found[1])
			}
			assert.Equal(t, style, got, "style of %s with NO_COLOR=%q", name, noColor)
		}
	}
}

func TestBackgroundJobOutputIsHeldUntilFullScreenCommandExits(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	w := shellOn(t, servers)

	for _, page := range []string{"browse", "top"} {
		// Start a background job, and then a full-screen command. The job waits for the test to create a znode under
		// /gates, prints a line, and then creates a child named "done".
		w.Send("lock run /lock -- sh -c '" + os.Args[0] + " wait /gates/" + page + "; echo news of $0; " + os.Args[0] + " create /gates/$0/done' " + page + " &\r" + page + "\r")
		w.Shows("q quit")

		cmdtest.Create(t, conn, "/gates/"+page)
		w.Until("the end of the job", func() bool {
			names, _, err := conn.Children(t.Context(), "/lock")
			_, missing := conn.Stat(t.Context(), "/gates/"+page+"/done")
			return missing == nil && (err != nil || len(names) == 0)
		})

		w.Send("?")
		w.Hides("q quit")
		assert.NotContains(t, w.Seen(), "news of "+page, "background output must wait until %s exits", page)

		w.Send("qq")
		w.Shows("news of " + page)
		w.Shows("/gates/" + page + "/done\n")
	}
}
