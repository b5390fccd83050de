//go:build linux || darwin

package repl_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// clearScreen waits for the prompt and then clears the screen with Ctrl-L.
func clearScreen(w *screentest.Screen) {
	w.Until("the prompt", func() bool { return strings.HasSuffix(strings.TrimSpace(w.Text()), ">") })
	w.Send("\x0c")
	w.Until("an empty screen", func() bool { return !strings.Contains(strings.TrimSpace(w.Text()), "\n") })
}

// In "rm /old;get /keep", the semicolon could separate two commands or belong to a znode name. The shell must run no
// command from such a line.
func TestShellRejectsCommandsJoinedByOperatorWithoutSpaces(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/old", "/keep", "/was;ls")
	w := shellOn(t, servers)
	w.Send("alias del rm -f\r")
	w.Shows("rm -f\n")

	for _, line := range []string{
		"rm /old;get /keep", "rm /old ;get /keep", "rm -f old;get keep", "rm /old&& get /keep", "rm /old &&get /keep", "rm /old||stat /keep",
		"rm /old& cat /keep", "rm /old|tee /keep", "rm /old| wc /keep", "rm /old> /keep", "rm /old;echo /keep", `rm /o\ d;get /keep`,
		"deleteall /old;getAcl /keep", "del /old;del /keep", "time rm /old;zooctl get /keep", "create /new;get /keep", "cp /old /new;pwd",
		"rm /keep; rm /old;pwd", "rm /old;deleteall /keep", "rm /old;addWatch /keep",
	} {
		clearScreen(w)
		w.Send(line + "\r")
		w.Shows("without spaces")
	}

	names, _, err := conn.Children(t.Context(), "/")
	require.NoError(t, err)
	assert.Len(t, names, 4, "children of the root after the rejected lines")

	clearScreen(w)
	w.Send("create /a;b a;ls && create '/c;ls' && create /x?a=1&b=2 && rm /was;ls && get /a;b && pwd\r")
	w.Shows("\na;ls\n")
	w.Shows("\n/\n")
}

// Tab completion must escape znode names that the shell would otherwise parse as flags, local files, connection
// contexts or operators.
func TestTabEscapesSpecialZnodeNames(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)

	paths := []string{"my app/key", "plain/key", "-x/-y", "#a b/it's ", "a;ls/b;", ">3/$?", "disk:/x", "@/tmp", "prod:/a", `\\a/{"a":1}`}
	parts := strings.Split(`a,1,日, ,',",\,;,&,|,>,<,#,!,$,{,[,*,-,=,~,@,:`, ",")
	random := rand.New(rand.NewPCG(1, 2))
	name := func() string {
		return parts[random.IntN(len(parts))] + parts[random.IntN(len(parts))] + parts[random.IntN(len(parts))]
	}
	for len(paths) < 20 || (testkind.Nightly() && len(paths) < 300) {
		paths = append(paths, name()+"/"+name()+"/"+name())
	}

	w := shellOn(t, servers)
	for i, path := range paths {
		dir, value := fmt.Sprint("/", i), fmt.Sprintf("value%03d", i)
		must.Get(conn.Create(t.Context(), dir+"/"+path, []byte(value), ops.CreateOptions{Parents: true}))(t)
		w.Send("cd " + dir + "\r")
		w.Shows(dir + ">")

		clearScreen(w)
		w.Send(" get ") // the leading space keeps the line out of the history, so it does not appear as a hint later
		begun := map[int]string{0: "m", 1: `"p`}[i]
		if i > 10 && i%2 == 1 {
			begun = dir + "/"
		}
		w.Send(begun)
		w.Shows(strings.TrimSpace("get " + begun))

		slashes := func() int {
			line, _, _ := strings.Cut(strings.TrimSpace(w.Text()), "\n")
			return strings.Count(line, "/") - strings.Count(line, "./")
		}
		for range strings.Count(path, "/") {
			w.Shows("1 child")
			before := slashes()
			w.Send("\t")
			w.Until("the next level of "+path, func() bool { return slashes() > before })
		}

		w.Until("the leaf of "+path, func() bool {
			return strings.Contains(w.Text(), "8 B") || strings.Contains(w.Text(), "ends with a space")
		})
		w.Send("\t\r")
		w.Shows("\n" + value + "\n")
	}
}

func TestCommandsUseNaturalSortOrderOnATerminal(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/a/n-10", "/a/n-2")
	w := shellOn(t, servers)
	for _, line := range []string{"ls /a", "ls -R /a", "ls -o wide /a", "ls -d /a/*", "tree /a", "find /a", "grep -c x /a", "stat /a/*", "du /a", "acl get -r /a"} {
		clearScreen(w)
		w.Send(line + "\r")
		w.Shows("n-10")
		w.Shows("n-2")
		assert.Less(t, strings.Index(w.Text(), "n-2"), strings.Index(w.Text(), "n-10"), "%q must list n-2 before n-10", line)
	}
}

func TestAddauthSecretIsNotSavedInTheHistory(t *testing.T) {
	t.Parallel()
	home, servers := t.TempDir(), clustertest.Start(t, 1)
	history := filepath.Join(home, ".local", "state", "zooctl", "history")
	cmdtest.WriteFile(t, history, "create /from-an-earlier-shell\n")
	w := shellIn(t, home, "-z", servers, "shell")

	w.Send("addauth digest\r")
	w.Shows("digest secret (USER:PASSWORD):")
	w.Send("ann:s3cret\r")
	for _, line := range []string{"addauth digest bob:s3cret", "adauth digest eve:s3cret", "whoami"} {
		clearScreen(w)
		w.Send(line + "\r")
		w.Shows(line + "\n")
	}
	w.Shows("bob")

	clearScreen(w)
	w.Send("redo 2\r")
	w.Shows("ann")
	w.Shows("bob")

	clearScreen(w)
	w.Send("redo 1\r")
	w.Shows("create /from-an-earlier-shell.")
	w.Shows("Go on?")
	assert.Regexp(t, `create /from-an-earlier-shell\.\s+Go on\?`, w.Text(), "confirmation prompt")
	w.Send("n\r")
	w.Shows("not confirmed")

	assert.NotContains(t, string(must.Get(os.ReadFile(history))(t)), "s3cret", "history file")
}

func TestWatchEventsFromZkCliCommandsArePrintedAboveThePrompt(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/a", "/b")
	w := shellOn(t, servers)

	w.Send("ls -w /a; addWatch /b; version\r")
	w.Shows("[1] addWatch /b")
	w.Until("the prompt", func() bool { return strings.HasSuffix(strings.TrimSpace(w.Text()), ">") })
	w.Send("half a line")

	cmdtest.Create(t, conn, "/a/child", "/b/child")
	w.Shows("\nchildren /a\n")
	w.Shows("/b/child")
	w.Shows("/> half a line")
}
