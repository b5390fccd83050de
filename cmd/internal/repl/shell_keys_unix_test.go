//go:build linux || darwin

package repl_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const (
	up, down, right, left = "\x1b[A", "\x1b[B", "\x1b[C", "\x1b[D"
	ctrlA, ctrlE, ctrlU   = "\x01", "\x05", "\x15"
)

// commonKeySequences lists common ways to edit a command line. Each entry alternates between the keys to type and the
// line that they must produce. Typing a final Z reveals the cursor position. None of the lines is run.
var commonKeySequences = [][]string{
	{"rm ol", "rm ol", "\t", "rm old-flag", "Z", "rm old-flag Z"},
	{"rm ol", "rm ol", "\t", "rm old-flag", "\tZ", "rm old-flag Z"},
	{"rm ol", "rm ol", "\t", "rm old-flag", down + "Z", "rm old-flag Z"},
	{"rm ", "rm", "\tZ", "rm Z"},
	{"rm co", "rm co", "\t", "rm config-", "Z", "rm config-Z"},
	{"rm config-", "rm config-", "\tw", "rm config-w", "\t", "rm config-web"},
	{"rm sh", "rm sh", "\t", "rm shop/", "\tw", "rm shop/w"},
	{"rm one two\x17Z", "rm one Z"},                 // Ctrl-W
	{"rm one two\x17\x19\x19", "rm one twotwo"},     // Ctrl-W, Ctrl-Y
	{"rm one/two\x1b\x7fZ", "rm one/Z"},             // Alt-Backspace
	{"rm one two\x1bbZ", "rm one Ztwo"},             // Alt-B
	{"rm one two\x1bb\x1bdZ", "rm one Z"},           // Alt-B, Alt-D
	{"rm one\x7f\x7fZ", "rm oZ"},                    // Backspace
	{"rm one\x02\x02\x06Z", "rm onZe"},              // Ctrl-B, Ctrl-F
	{"rm one\x14Z", "rm oenZ"},                      // Ctrl-T
	{"rm one\x1b[HY\x1b[FZ", "Yrm oneZ"},            // Home, End
	{"rm one" + left + left + "\x0bZ", "rm oZ"},     // Ctrl-K
	{"rm one" + left + left + "\x04Z", "rm oZe"},    // Ctrl-D
	{"rm one" + left + left + "\x1b[3~Z", "rm oZe"}, // Delete
	{"rm \x1b.Z", "rm config-dbZ"},                  // Alt-.
	{"rm one" + left + left + right + ctrlU + "Z", "Ze"},
	{"rm one" + ctrlA + "Y" + ctrlE + "Z", "Yrm oneZ"},
	{up + "Z", "cat config-dbZ"},
	{up + up + "Z", "cat api-keyZ"},
	{up + up + down + "Z", "cat config-dbZ"},
	{up + down + "Z", "Z"},
}

// TestEditingKeysProduceSameLineAsInBashAndFish types the same keys into bash, fish and the zooctl shell. zooctl
// completes znodes, and the other shells complete files with the same names.
func TestEditingKeysProduceSameLineAsInBashAndFish(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers, dir := clustertest.Start(t, 1), t.TempDir()
	conn := testzk.Dial(t, servers)
	for _, path := range []string{"/api-key", "/old-flag", "/config-db", "/config-web", "/shop/db", "/shop/web"} {
		must.Get(conn.Create(t.Context(), path, []byte("value of "+path+"\n"), ops.CreateOptions{Parents: true}))(t)
		cmdtest.WriteFile(t, filepath.Join(dir, path), "value of "+path+"\n")
	}

	for name, args := range map[string][]string{
		"bash":   {"--norc", "--noprofile", "-i"},
		"fish":   {"--no-config", "-i", "-C", "set fish_autosuggestion_enabled 0; function fish_prompt; echo '/> '; end"},
		"zooctl": nil,
	} {
		t.Run(name, func(t *testing.T) {
			cmd := shellCommand(t, servers)
			if args != nil {
				cmd = exec.Command(testkind.Program(t, name), args...)
				cmd.Dir, cmd.Env = dir, append(cmdtest.Env(t.TempDir()), "PS1=/> ", "INPUTRC=/dev/null", "XDG_DATA_HOME=")
			}
			w := screentest.Start(t, cmd, 80, 24)
			w.Shows("/>")

			for _, file := range []string{"api-key", "config-db"} {
				w.Send("cat " + file + "\r")
				w.Shows("value of /" + file)
				awaitInput(w, "", "")
			}

			for _, steps := range commonKeySequences {
				for i := 0; i < len(steps); i += 2 {
					if name == "zooctl" && (steps[i][0] == '\t' || strings.HasPrefix(steps[i], down)) {
						awaitInput(w, steps[i-1], " B") // wait for a size in the menu, which shows that the znodes have loaded
					}
					w.Send(steps[i])
					awaitInput(w, steps[i+1], "")
				}

				w.Send(ctrlE + ctrlU + "\x0c") // Ctrl-L
				awaitInput(w, "", "")
				w.Until("a cleared screen", func() bool { return strings.Count(w.Text(), "/>") == 1 })
				w.Send("\r") // resets the position in the history
				w.Until("a new prompt", func() bool { return strings.Count(w.Text(), "/>") == 2 })
			}
		})
	}
}

// awaitInput waits until the screen shows the given line after the last prompt, with menuText somewhere below that
// line.
func awaitInput(w *screentest.Screen, line, menuText string) {
	w.Until(fmt.Sprintf("the input %q", line), func() bool {
		parts := strings.Split(w.Text(), "/>")
		got, below, _ := strings.Cut(parts[len(parts)-1], "\n")
		return len(parts) > 1 && strings.TrimSpace(got) == line && strings.Contains(below, menuText)
	})
}

func TestPressingTabAgainAfterCompletingAPathInsertsNothing(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/api-key", "/old-flag")
	w := shellOn(t, servers)

	w.Send("rm ol")
	awaitInput(w, "rm ol", "0 B")
	w.Send("\t")
	awaitInput(w, "rm old-flag", "api-key")

	w.Send("\t\rls\r")
	w.Shows("api-key  zookeeper/")
}
