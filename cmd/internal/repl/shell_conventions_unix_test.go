//go:build linux || darwin

package repl_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestShellResolvesPathsRelativeToCurrentZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/w/n10/child", "/w/n9", "/w/old", "/w/x%3A%2F%2Fh")
	home := t.TempDir()
	w := shellIn(t, home, "-z", servers, "shell")

	w.Send("cd /w/; create -e own; mv -y old new; cp -r n10/ @~/saved.yaml; clear; list\r")
	w.Shows("n9  n10/  new  own*  x://h\n")
	assert.FileExists(t, filepath.Join(home, "saved.yaml"))
	w.Shows("/w>")

	w.Send("diff n10 @~/sa")
	w.Shows("@~/saved.yaml")
	w.Send("\x1b") // closes the menu
	w.Hides("saved.yaml")
	w.Send("\t")
	w.Shows("diff n10 @~/saved.yaml")

	w.Send("\x15watch --initial n9\r")
	w.Shows("version 0")
}

func TestCtrlZSuspendsShellAfterAPipelineHasRun(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 1))
	w.Send("TERM=xterm $zooctl shell\r")
	w.Expect("/> ")

	w.Send("ls / | tr a-z A-Z\r")
	w.Expect("ZOOKEEPER")
	w.Expect("/> ")

	w.Send("\x1a")
	w.Expect("Stopped")
	w.Send("fg\r")
	w.Expect("/> ")

	w.Send("exit\r")
}

// The test runs the "help", "use", "clear" and "history" commands.
func TestShellRunsBuiltinCommandsOnATerminal(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	cmdtest.Create(t, testzk.Dial(t, server), "/app/n10", "/app/n9")
	w := shellOn(t, server)

	w.Send("help\r")
	w.Shows("/> help\nType commands")
	w.Shows("quotes and pipes.\n" + server + " />") // the help fits without a pager

	w.Send("use " + server + "/app\r")
	w.Shows(server + "/app />")
	w.Send("clear; use -\r")
	w.Hides("/app />")

	w.Send("ls -l /app/n9; ls /app/n10; history 1\r")
	w.Shows("\n/app/n9 ")
	w.Shows("ls /app/n10: no children")
	w.Shows("4  ls -l /app/n9")

	w.Send("clear\rget /app/n")
	w.Until("the names in the order of ls", func() bool {
		_, below, ok := strings.Cut(w.Text(), " /app/n9 ")
		return ok && strings.Contains(below, " /app/n10 ")
	})
}

func TestShellPrintsAMessageWhenAListingIsEmpty(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	cmdtest.Create(t, testzk.Dial(t, server), "/e", "/app/one")
	w := shellOn(t, server)

	for line, says := range map[string]string{
		"ls /e": "ls /e: no children", "find /e --name x": "find /e: no znode matches", "grep x /e": "grep: no match",
		"lock ls /e": "lock ls /e: no holder", "semaphore ls /e": "semaphore ls /e: no holder", "group ls /e": "group ls /e: no members",
		"elect who /e": "elect who /e: no leader", "queue ls /e": "queue ls /e: no items", "queue dead /e": "queue dead /e: no dead letters",
		"status /e": "status /e: no recipe", "jobs": "jobs: no background jobs", "alias": "alias: no aliases", "context ls": "context ls: no contexts",
		"undo ls": "undo ls: the undo journal is empty", "cp --dry-run /e /app/one": "cp: nothing would change",
		"set /e @shell.go":          "hint: --file shell.go reads the file", // shell.go exists in the working directory
		"lock run '/app/*' -- true": "hint: this command does not expand wildcards",
	} {
		w.Send("clear; " + line + "\r")
		w.Shows(says)
	}

	w.Send("clear; lock ls /e -o json; lock ls /e | cat; group ls /e --quiet; ls /e/missing; pwd\r")
	w.Shows("no such znode")
	w.Shows("\n/\n")
	assert.Equal(t, 1, strings.Count(w.Text(), "zooctl: "), "number of messages; only the failed command may print one")
}

func TestCtrlZSuspendsShellAndKeepsTypedText(t *testing.T) {
	w := cmdtest.Bash(t, clustertest.Start(t, 1))
	w.Send("TERM=xterm $zooctl shell\r")
	w.Expect("/> ")

	w.Send("ls /zoo")
	w.Expect("ls /zoo")

	w.Send("\x1a")
	w.Expect("Stopped")
	w.Expect("ready> ")

	w.Send("fg\r")
	w.Expect("ls /zoo")
	w.Send("keeper\r")
	w.Expect("quota\r\n")
	w.Expect("/> ")

	w.Send("exit\r")
	w.Expect("ready> ")
	w.Send("exit\r")
	w.Ends()
}
