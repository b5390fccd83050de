//go:build linux || darwin

package repl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestPastedValueTallerThanWindowScrollsAndIsStoredUnchanged(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	var lines []string
	for i := range 50 {
		lines = append(lines, fmt.Sprintf("row%02d:\t日本語", i+1))
	}
	value := strings.Join(lines, "\n")
	w := shellOn(t, servers)

	w.Send("create /doc \x1b[200~" + value + "\x1b[201~")
	w.Shows("row49:⇥日本語\nrow50:⇥日本語'\nrows 28-50 of 50")

	w.Send(strings.Repeat(up, 23))
	w.Shows("row49:⇥日本語\nrows 27-49 of 50")
	w.Send(ctrlA)
	w.Shows("/> create /doc 'row01:⇥日本語\nrow02")
	w.Resize(12, 60)
	w.Shows("rows 1-11 of 50")

	w.Send("\r")
	w.Shows("row50:⇥日本語'\n/doc\n")
	stored, _, err := testzk.Dial(t, servers).Get(t.Context(), "/doc")
	require.NoError(t, err)
	assert.Equal(t, value, string(stored), "stored value")
}

// The prompt must abbreviate a long path. It must start on a new line if the previous output has no trailing newline.
func TestPromptAbbreviatesLongPath(t *testing.T) {
	t.Parallel()
	server, deep := testzk.First(clustertest.Start(t, 1)), strings.Repeat("/level", 20)+"/last"
	cmdtest.Create(t, testzk.Dial(t, server), deep)
	w := shellOn(t, server)
	w.Send("cd " + deep + "; lock run /l -- printf unfinished\r")
	w.Shows("/last>")
	assert.Regexp(t, `\nunfinished\n\S+ /level\S{0,10}…\S{0,10}/last>\n`, w.Text(), "output and prompt")
}

func TestRmConfirmationPromptListsAtMostTenPaths(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), strings.Fields("/a /b /c /d /e /f /g /h /i /j /k /l")...)
	w := plainShell(t, servers)

	w.Send("rm -r /[a-l]\r")
	w.Expect("rm deletes /a, /b, /c, /d, /e, /f, /g, /h, /i, /j and 2 more (12 znodes)")
	w.Expect("[y/N]")
	w.Send("y\r")
	w.Expect("/> ")

	w.Send("undo ls\r")
	w.Expect("rm /a and 11 more")
}

func TestErrorsWrapAtSpacesOnATerminal(t *testing.T) {
	t.Parallel()
	w := shellOn(t, clustertest.Start(t, 1))
	w.Send("get /" + strings.Repeat("x", 55) + "\r")
	w.Shows("x: no such\nznode\n")
}

func TestPathsAreSuggestedAfterAliasesAndBuiltinCommands(t *testing.T) {
	t.Parallel()
	w := shellOn(t, clustertest.Start(t, 1))
	for _, command := range []string{"cat", "cd", "lock", "lock -w 5", "getAcl", "ll"} {
		w.Send(ctrlU + command + " /zoo")
		awaitInput(w, command+" /zoo", "/zookeeper")
	}
}
