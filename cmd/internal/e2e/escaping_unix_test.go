//go:build linux || darwin

package e2e_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const (
	// reverseText makes a terminal reverse the rest of the line. Unlike ESC, it is valid in a znode name.
	reverseText = "\u202e"
	setTitle    = "\x1b]0;title\a"
)

// terminalOutput runs zooctl on a terminal, answers any question with no, and checks that neither reverseText nor
// setTitle reaches the terminal.
func terminalOutput(t *testing.T, home, servers string, args ...string) string {
	t.Helper()
	c := cmdtest.Command(home, args...)
	c.Dir = home
	c.Env = append(c.Env, "ZOOCTL_SERVERS="+servers, "VISUAL=true", "ZOOCTL_PAGER=cat", "zooctl="+c.Path)
	c.Path, c.Args = "/bin/sh", append([]string{"sh", "-c", `"$@"; echo "exit $? the-end"; read -r line`, "sh"}, c.Args...)

	w := ptytest.Start(t, c)
	answered := false
	w.Until("the end of the command", func() bool {
		if !answered && strings.Contains(w.Seen(), "[y/N]") {
			answered = true
			w.Send("n\r")
		}
		return strings.Contains(w.Seen(), "the-end")
	})

	out := w.Seen()
	if strings.Contains(out, reverseText) || strings.Contains(out, setTitle) {
		t.Errorf("zooctl %q printed %q, want its control characters escaped", args, out)
	}
	return out
}

func TestListingsAndMessagesEscapeNamesAndValues(t *testing.T) {
	t.Parallel()

	home, servers := t.TempDir(), clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	const path = "/a" + reverseText
	for _, p := range []string{path, path + path} {
		must.Get(conn.Create(t.Context(), p, []byte("value"+reverseText+setTitle), ops.CreateOptions{}))(t)
	}
	cmdtest.Create(t, conn, "/empty")
	cmdtest.WriteFile(t, filepath.Join(home, "get.sh"), `"$zooctl" get "$1" >/dev/null`)
	cmdtest.WriteFile(t, filepath.Join(home, path+".cfg"), "autopurge.purgeInterval=1")

	for _, line := range []string{
		"ls @", "ls -l @", "ls -R @", "tree --values @", "find @", "grep value @", "get @ @@", "stat @ @@", "du @",
		"diff @ /empty", "cp @ /copy --dry-run", "export @", "watch @ --initial --count 1",
		"rm @",    // an error with a hint
		"rm -r @", // a question
		"ls @@",   // a notice
		"zkcli -server SERVERS ls @", "zkcli -server SERVERS ls -R @", "zkcli -server SERVERS get @/missing",
		"proxy --values -- sh get.sh @",
		"server --config .@.cfg", // a line of the server's log
	} {
		out := terminalOutput(t, home, servers, strings.Fields(strings.NewReplacer("@", path, "SERVERS", servers).Replace(line))...)
		assert.Contains(t, strings.ToLower(out), `\u202e`, "output of %q", line)
	}

	// A failed command makes the proxy list its faults and print a command that repeats them.
	out := terminalOutput(t, home, servers, "proxy", "--summary", "--fault", "delay 1ms get", "--", "sh", "-c", ". ./get.sh; exit 1", "sh", path)
	assert.Contains(t, out, `getData /a\u202e  (match 1`, "list of the proxy's faults")

	// The reason for a dead task quotes the last line of its stderr.
	cmdtest.Run(t, 0, servers, "pool", "submit", "/pool", "task", "--tries", "1")
	cmdtest.Run(t, 0, servers, "pool", "worker", "/pool", "--until-empty", "--", "sh", "-c", `echo "$0" >&2; exit 1`, setTitle)
	assert.Contains(t, terminalOutput(t, home, servers, "pool", "wait", "/pool", "--text"), `\x1b]0;title`, "reason for the dead task")
}

func TestStatusLinesEscapeNames(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	const path = "/a" + reverseText + "-end"
	cmdtest.AcquireLock(t, testzk.Dial(t, servers), path)
	for _, line := range []string{"lock run " + path + " -- true", "wait " + path + "/missing", "status --follow " + path} {
		home := t.TempDir()
		t.Cleanup(func() { cmdtest.StopOrphans(t, home) })
		w := ptytest.Start(t, cmdtest.Command(home, strings.Fields("-z "+servers+" "+line)...))
		w.Until("the status line", func() bool { return strings.Contains(w.Seen(), "-end") })
		assert.NotContains(t, w.Seen(), reverseText, "status line of %q", line)
	}
}

// This test runs the tour's znode and recipe commands with a control character in every name.
func TestEveryCommandEscapesZnodeNames(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	home, servers := t.TempDir(), clustertest.Start(t, 1)

	for _, s := range stops(strings.ReplaceAll(tour(), "/", "/"+reverseText)) {
		if s.name == "lock hold" { // its background process would outlive the test
			cmdtest.AcquireLock(t, testzk.Dial(t, servers), s.args[0])
		}

		group, _, _ := strings.Cut(s.name, " ")
		showsPaths := strings.Contains(strings.Join(s.args, " "), "/") || group == "undo" || group == "status"
		if !showsPaths || group == "cluster" || group == "disk" || s.endless || spec.Has(s.command, spec.ShellOnly) || slices.Contains(s.args, "PID") {
			continue
		}

		out := terminalOutput(t, home, servers, append(strings.Fields(s.name), s.args...)...)
		assert.Regexp(t, `exit (0|1|75) the-end`, out, "output of %s", s.name)
	}
}
