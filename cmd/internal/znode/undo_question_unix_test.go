//go:build linux || darwin

package znode_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// undoUser is a user with the contexts prod, which is the default, and stage. Both have the znode /cfg with the value
// "old".
type undoUser struct {
	t    *testing.T
	home string
	env  []string
	conn *ops.Conn
}

// newUndoUser creates a user. $STAGE is the connection string of stage, and $MEMBER is that of one server of prod.
func newUndoUser(t *testing.T) undoUser {
	t.Helper()
	servers := testzk.First(clustertest.Start(t, 1))
	u := undoUser{t: t, home: t.TempDir(), conn: testzk.Dial(t, servers)}
	for _, path := range []string{"/prod/cfg", "/prod/tmp/a", "/stage/cfg"} {
		must.Get(u.conn.Create(t.Context(), path, []byte("old"), ops.CreateOptions{Parents: true}))(t)
	}

	// A second name for the server stands in for a second member.
	prod := strings.Replace(u.conn.Server(), "127.0.0.1", "localhost", 1) + "," + servers + "/prod"
	require.NoError(t, os.Symlink(os.Args[0], filepath.Join(u.home, "zooctl")))
	u.env = append(cmdtest.Env(u.home), "PATH="+u.home+":"+os.Getenv("PATH"), "TERM=dumb", "PAGER=cat",
		"PROD="+prod, "STAGE="+servers+"/stage", "MEMBER="+servers+"/prod")
	u.cron(`zooctl context add prod -z "$PROD" && zooctl context add stage -z "$STAGE" && zooctl context use prod`)
	return u
}

// cron runs a script without a terminal, and returns its output.
func (u undoUser) cron(script string) string {
	u.t.Helper()
	cmd := exec.Command("sh", "-c", script)
	cmd.Env = u.env
	output, err := cmd.CombinedOutput()
	require.NoError(u.t, err, "%s:\n%s", script, output)
	return string(output)
}

// openTerminal starts bash on a new terminal.
func (u undoUser) openTerminal() *ptytest.Terminal {
	cmd := exec.Command("bash", "--norc", "--noprofile", "-i")
	cmd.Env = append([]string{}, u.env...)
	cmd.Env = append(cmd.Env, "PS1=bash> ")
	w := ptytest.Start(u.t, cmd)
	w.Expect("bash> ")
	return w
}

// typeLine types a line at the prompt of bash or of zooctl's shell, and returns the output up to the next prompt. It
// gives answer to any question. Runs of whitespace in the output become single spaces.
func typeLine(w *ptytest.Terminal, line, answer string) string {
	var output string
	for input := line; ; input = answer {
		w.Send(input + "\r")
		w.Until("a prompt or a question after "+line, func() bool {
			return strings.HasSuffix(w.Seen(), "> ") || strings.HasSuffix(w.Seen(), "[y/N] ")
		})
		seen := w.Seen()
		w.Expect(seen)

		output += seen
		if strings.HasSuffix(seen, "> ") {
			return strings.Join(strings.Fields(output), " ")
		}
	}
}

func (u undoUser) expectValue(path, want string) {
	u.t.Helper()
	data, _, err := u.conn.Get(u.t.Context(), path)
	require.NoError(u.t, err, "reading %s", path)
	assert.Equal(u.t, want, string(data), "value of %s", path)
}

// run types lines on w, and checks that none of them asks or fails. A line that starts with "rival: " is typed on a
// second terminal, and one that starts with "cron: " runs without a terminal.
func (u undoUser) run(w *ptytest.Terminal, lines []string) {
	u.t.Helper()
	var rival *ptytest.Terminal
	for _, line := range lines {
		var output string
		switch where, rest, _ := strings.Cut(line, ": "); where {
		case "cron":
			output = u.cron(rest)
		case "rival":
			if rival == nil {
				rival = u.openTerminal()
			}
			output = typeLine(rival, rest, "n")
		default:
			output = typeLine(w, line, "n")
		}
		require.NotRegexp(u.t, `\[y/N\]|zooctl: \w+.*: `, output, "output of %q", line)
	}
}

func TestBareUndoAsksUnlessItRevertsTheTerminalsLatestWrite(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const elsewhere = "That command did not run on this terminal."
	for _, c := range []struct {
		name   string
		lines  []string // typed after "zooctl set /cfg good"
		undo   string
		reason string
	}{
		{"context in the path", []string{"zooctl shell", "set stage:/cfg oops"}, "undo", "you ran 'set /cfg' in context stage."},
		{"context flag", []string{"zooctl --context stage set /cfg oops"}, "zooctl undo", "you ran 'set /cfg' in context stage."},
		{"copy to a context", []string{"zooctl cp /tmp stage:/copy"}, "zooctl undo", "in context stage."},
		{"chroot", []string{"zooctl -z $STAGE set /cfg oops"}, "zooctl undo", "/stage."},
		{"one member", []string{"zooctl -z $MEMBER set /tmp/a oops"}, "zooctl undo", "you ran 'set /tmp/a' in 127.0.0.1:"},
		{"one member and a flag", []string{"zooctl -z $MEMBER set /tmp/a oops"}, "zooctl undo --context prod", "you ran 'set /tmp/a'"},
		{"use", []string{"zooctl shell", "use stage", "set /cfg oops", "use prod"}, "undo", "in context stage."},
		{"unsaved write", []string{"zooctl create stage:/a", "rival: zooctl create stage:/b", "cron: zooctl create stage:/c"}, "zooctl undo", "you ran 'create"},
		{"second terminal", []string{"rival: zooctl set /tmp/a theirs"}, "zooctl undo", elsewhere},
		{"second terminal and a flag", []string{"rival: zooctl set /tmp/a theirs"}, "zooctl undo --context prod", elsewhere},
		{"cron", []string{"cron: zooctl rm -r /tmp"}, "zooctl undo", elsewhere},
		{"piped loop on a second terminal", []string{"rival: seq 2 | while read n; do zooctl set /tmp/a $n; done"}, "zooctl undo", elsewhere},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			u := newUndoUser(t)
			w := u.openTerminal()
			u.run(w, append([]string{"zooctl set /cfg good"}, c.lines...))
			before := u.cron("zooctl undo ls")

			declined := typeLine(w, c.undo, "n")
			assert.Regexp(t, `undo takes back '.*' \(\d znodes?, \d+[sm] ago\) in context prod\. .*`+regexp.QuoteMeta(c.reason), declined, "the question")
			assert.Equal(t, before, u.cron("zooctl undo ls"), "the journal after the answer no")
			u.expectValue("/prod/cfg", "good")

			assert.Regexp(t, `undone: .* \(context prod, \d+[sm] ago\); created`, typeLine(w, c.undo, "y"), "output after the answer yes")
		})
	}
}

func TestUndoDoesNotAskInHarmlessSituations(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const oops = "zooctl set stage:/cfg oops"
	const forgetTerminals = `cron: cd ~/.local/state/zooctl/undo && for f in *; do sed 's/"terminal":"[^"]*",//' $f > ~/entry && cat ~/entry > $f; done`

	// The lines are typed after "zooctl set /cfg new", and must revert that command.
	for name, lines := range map[string][]string{
		"repeated undo":         {"zooctl set /cfg 2", "zooctl rm /cfg", "zooctl undo", "zooctl undo", "zooctl undo"},
		"undo of an undo":       {"zooctl undo", "zooctl undo 2", "zooctl undo"},
		"after use":             {"zooctl shell", "use stage", "set /cfg oops", "undo", "use prod", "undo"},
		"pipelines in bash":     {"echo 2 | zooctl set /cfg -", "echo /cfg | xargs zooctl rm", "zooctl undo | cat", "(zooctl undo)", "zooctl undo"},
		"pipelines in a shell":  {"zooctl shell", "get /cfg | tr a-z A-Z | set /cfg -", "ls -d /cfg | xargs zooctl rm", "undo", "undo | cat", "!zooctl undo"},
		"bash and the shell":    {"zooctl shell", "set /cfg 2", "set /cfg 3", "exit", "zooctl undo", "zooctl shell", "undo", "undo"},
		"job under a lock":      {"zooctl lock run /l -- zooctl set /cfg 2", "zooctl undo", "zooctl lock run /l -- zooctl undo"},
		"move between contexts": {"zooctl mv /cfg stage:/moved", "zooctl undo", "zooctl undo"},
		"reads elsewhere":       {"zooctl get stage:/cfg", "zooctl set stage:/cfg x --dry-run 2>/dev/null", "zooctl undo"},
		"failures elsewhere":    {"zooctl create stage:/cfg 2>/dev/null", "zooctl set stage:/missing x 2>/dev/null", "zooctl undo"},
		"earlier unsaved write": {"zooctl create stage:/a", "zooctl set /cfg 2", "zooctl undo", "zooctl undo 1"},
		"rival elsewhere":       {"rival: " + oops, "rival: zooctl create stage:/a", "cron: zooctl rm -r stage:/cfg", "zooctl undo"},
		"rival came first":      {"zooctl undo", "rival: zooctl set /tmp/a theirs", "zooctl set /cfg 2", "zooctl undo"},
		"rival has undone":      {"rival: zooctl set /tmp/a theirs", "rival: zooctl undo", "zooctl undo"},
		"flag":                  {oops, "zooctl create stage:/a", "zooctl undo --context prod"},
		"flag in a shell":       {"zooctl shell", "set stage:/cfg oops", "undo --context prod"},
		"yes":                   {oops, "zooctl undo --yes"},
		"number":                {oops, "zooctl undo 1"},
		"stdin is no terminal":  {oops, "zooctl undo </dev/null"},
		"cron":                  {oops, "cron: zooctl undo"},
		"entry has no terminal": {oops, forgetTerminals, "rival: zooctl undo"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUndoUser(t)
			u.run(u.openTerminal(), append([]string{"zooctl set /cfg new"}, lines...))
			u.expectValue("/prod/cfg", "old")
		})
	}
}

func TestUndoNamesTheContextOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	u := newUndoUser(t)
	w := u.openTerminal()
	u.run(w, []string{"zooctl set /cfg new"})

	assert.Contains(t, typeLine(w, "zooctl undo ls", ""), "set /cfg context prod", "undo ls on a terminal")
	assert.Contains(t, typeLine(w, "zooctl undo ls -o wide", ""), "set /cfg localhost:", "undo ls -o wide on a terminal")
	assert.Contains(t, typeLine(w, "zooctl undo --dry-run", ""), "would undo: set /cfg (context prod, ", "a dry run on a terminal")

	assert.NotRegexp(t, "context|terminal", u.cron("zooctl undo ls; zooctl undo ls -o json; zooctl undo ls -o yaml; zooctl undo --dry-run"), "piped output")
	assert.Equal(t, "undone: set /cfg; created 0, changed 1, deleted 0\n", u.cron("zooctl undo"), "piped output of undo")
}

func TestUndoListsTheRealServersOfAWriteThroughAProxy(t *testing.T) {
	t.Parallel()
	u := newUndoUser(t)
	w := u.openTerminal()
	typeLine(w, "zooctl -z $STAGE proxy -- zooctl set /cfg new", "")

	assert.Contains(t, typeLine(w, "zooctl undo ls", ""), "set /cfg "+u.conn.Server()+"/stage", "undo ls on a terminal")
}

func TestPromptsAndUndoNameOnlyTheFirstServerAndTheChroot(t *testing.T) {
	testkind.Program(t, "bash")
	t.Parallel()
	u := newUndoUser(t)
	w := u.openTerminal()
	brief := strings.Replace(u.conn.Server(), "127.0.0.1", "localhost", 1) + "/prod"

	assert.Contains(t, typeLine(w, "zooctl -z $PROD rm -r /tmp", "y"), "from "+brief+".", "question of rm")
	assert.Contains(t, typeLine(w, "zooctl undo ls", ""), " "+brief+" ", "output of undo ls")
	assert.Contains(t, typeLine(w, "zooctl -z $PROD undo", "y"), "("+brief+", ", "output of undo")
	assert.Contains(t, u.cron("zooctl undo ls"), u.conn.Server(), "output of undo ls in a pipe")
}
