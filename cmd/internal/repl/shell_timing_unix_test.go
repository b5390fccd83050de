//go:build linux || darwin

package repl_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// randomLine returns the keys for one command. It omits Ctrl-C and a lone Esc, which may depend on timing.
func randomLine(random *rand.Rand) string {
	starts := []string{"/app/s", "/app/", "/jobs/j", "/jobs/job-", "/日", "/missing/", "/a"}
	keys := []string{
		"\t", "\t", "\t", "\t\t", down, down, up, left, right, "\x1b[Z", "\x1b[6~", "\x7f", "\x1b\x7f", "\x1f", "\x19", "\x14",
		"/", "w", "api", "本", " /", "\x1b[200~pä\x1b[201~",
	}
	line := "exists " + starts[random.IntN(len(starts))]
	for range 2 + random.IntN(6) {
		line += keys[random.IntN(len(keys))]
	}
	return line
}

// timing describes the circumstances under which keys are typed.
type timing struct {
	roundTrip time.Duration
	maxPause  time.Duration // if nonzero, the keys are sent in random pieces with pauses between them
	events    bool          // a background job prints, and the window is resized
}

// run types lines into a new shell, and returns its history.
func (tm timing) run(t *testing.T, server string, random *rand.Rand, lines []string) string {
	address, stop, err := delayproxy.Start(server, tm.roundTrip/2)
	require.NoError(t, err)
	defer stop()

	home := t.TempDir()
	cmd := exec.Command(os.Args[0], "-z", address, "shell")
	cmd.Env = cmdtest.Env(home)
	w := ptytest.Start(t, cmd)
	w.Expect("/> ")
	if tm.events {
		w.Send(" watch /tick &\r") // the space keeps the line out of the history
		w.Expect("changed")
		w.Expect("/> ")
	}

	for i, line := range lines {
		// The final command shows that the line has run. Until the next prompt, the terminal driver would handle
		// the editing keys.
		for rest := fmt.Sprintf("%s\r\r !echo done$((%d))\r", line, i); rest != ""; {
			n := len(rest)
			if tm.maxPause > 0 {
				for n = min(n, 1+random.IntN(5)); rest[n-1] == '\x1b'; {
					n++
				}
				time.Sleep(time.Duration(random.Int64N(int64(tm.maxPause))))
			}
			if tm.events {
				w.Resize(24, uint16(80+random.IntN(10)))
			}
			w.Send(rest[:n])
			rest = rest[n:]
		}

		w.Expect(fmt.Sprint("done", i))
		w.Expect("/> ")
	}

	w.Send("exit\r")
	w.Ends()
	return string(must.Get(os.ReadFile(filepath.Join(home, ".local", "state", "zooctl", "history")))(t))
}

func TestCommandsDependOnTheKeysAndNotOnTheirTiming(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	conn := testzk.Dial(t, server)
	cmdtest.Create(t, conn, "/tick", "/app/services/web", "/jobs/job-a/x", "/jobs/job-b", "/jobs/job-c", "/日本/語")

	var ticker sync.WaitGroup
	t.Cleanup(ticker.Wait)
	ticker.Go(func() {
		for await.Sleep(t.Context(), 30*time.Millisecond) {
			_, _ = conn.Set(context.Background(), "/tick", nil, ops.Any) // the shells wait for an event
		}
	})

	seeds := uint64(1)
	if testkind.Nightly() {
		seeds = 10
	}
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		lines := make([]string, 8)
		for i := range lines {
			lines[i] = randomLine(random)
		}
		want := timing{}.run(t, server, random, lines)

		for name, c := range map[string]timing{
			"distant server":    {roundTrip: 200 * time.Millisecond},
			"split input":       {maxPause: 80 * time.Millisecond},
			"background events": {roundTrip: 20 * time.Millisecond, maxPause: 20 * time.Millisecond, events: true},
		} {
			t.Run(fmt.Sprintf("seed %d with %s", seed, name), func(t *testing.T) {
				t.Parallel()
				assert.Equal(t, want, c.run(t, server, rand.New(rand.NewPCG(seed, 1)), lines), "commands after typing %q", lines)
			})
		}
	}
}

func TestTabSeesTheResultOfThePreviousCommand(t *testing.T) {
	t.Parallel()
	w := plainShell(t, clustertest.Start(t, 1))
	w.Send("create /app\rexists /ap\t\rcreate /app/services\rcreate /ap\ts\t/api\r")
	w.Expect("create /app/services/api\r\n")
}

func TestTabTreatsAZnodeWithOnlyAPlaceholderAsALeaf(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/lock/"+recipelayout.Placeholder, "/parent/child")
	w := plainShell(t, servers)
	w.Send("get /l\t/p\tx")
	w.Expect("get /lock /parent/x")
}

func TestEnterAfterTabRunsOnlyIfTheServerAnswered(t *testing.T) {
	t.Parallel()
	address, stop, err := delayproxy.Start(testzk.First(clustertest.Start(t, 1)), 0)
	require.NoError(t, err)
	w := plainShell(t, address)

	w.Send("get /missing/a\tb\r")
	w.Expect("/missing/ab: no such znode")
	w.Expect("/> ")
	w.Send("get /missing --field .a\tb\r")
	w.Expect("/missing: no such znode")
	w.Expect("/> ")
	w.Send("get /missing/*/a\tb\r")
	w.Expect("/missing/*/ab: ")

	stop()
	cmd := shellCommand(t, address)
	cmd.Env = append(cmd.Env, cmdtest.DefaultConnectTimeout)
	w = ptytest.Start(t, cmd)
	w.Expect("/> ")

	for _, command := range []string{"get", "get -o json"} {
		for _, word := range []string{"/a", "/*/a", "/a --field .a"} {
			w.Send(ctrlU + command + " " + word + "\tb\r")
			w.Expect("the line was not run")
		}
	}
}

func TestShellRejectsOversizedWords(t *testing.T) {
	t.Parallel()
	servers, word := clustertest.Start(t, 1), strings.Repeat("x", 3<<20)

	for script, want := range map[string]string{
		word:                     "unknown command",
		"'" + word + "\n" + word: "a line has more than",
		"[" + strings.Repeat(`{"key": "value"},`, 60000) + "1]": "unknown command",
		"[" + strings.Repeat("1, ", 30000) + "1]":               "unknown command",
		"stta": "did you mean 'stat'",
	} {
		cmd := shellCommand(t, servers)
		cmd.Stdin = strings.NewReader(script)
		out, err := cmd.CombinedOutput()
		assert.EqualError(t, err, "exit status 64", "running %.20q", script)
		assert.Less(t, len(out), 1000, "bytes of output for %.20q", script)
		assert.True(t, strings.Contains(string(out), want), "output for %.20q is %.200q, want %q in it", script, out, want)
	}
}
