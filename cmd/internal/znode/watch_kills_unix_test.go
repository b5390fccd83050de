//go:build linux || darwin

package znode_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// This test changes znodes while "zooctl watch" and "zooctl mirror" are killed and restarted at random times. Both
// commands pass the changes to a script. If the script is killed before it saves the changes, the restarted command
// must redeliver them.
func TestWatchAndMirrorCommandsCatchUpAfterRestart(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	const fromStdin = `cd "$0"; cat > in.$$; sleep 0.03; cat in.$$ >> seen`
	const fromFiles = `cd "$0"; for f in copy/*; do test -f $f && printf '{"path":"/k/%s","data":"%s"}\n' ${f##*/} $(cat $f); done > in.$$; sleep 0.03; mv in.$$ seen`
	for name, args := range map[string]string{
		"watch": "watch -r /k --initial --state DIR/state", "watch --restart": "watch -r /k --initial --state DIR/state --restart",
		"mirror": "mirror /k DIR/copy", "mirror --restart": "mirror /k DIR/copy --restart --settle 20ms",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servers, dir := clustertest.Start(t, 1), t.TempDir()
			c := testzk.Dial(t, servers)
			job := map[bool]string{true: fromStdin, false: fromFiles}[strings.HasPrefix(name, "watch")]
			start := func() *cmdtest.Process {
				return cmdtest.Start(t, servers, append(strings.Fields(strings.ReplaceAll(args, "DIR", dir)), "--", "sh", "-c", job, dir)...)
			}

			seed := uint64(testzk.EnvInt(t, "ZOOCTL_TEST_SEED", 1))
			random, want := rand.New(rand.NewPCG(seed, uint64(len(name)))), map[string]string{}
			change := func(step int) {
				path := fmt.Sprint("/k/", random.IntN(4))
				var err error
				switch _, exists := want[path]; {
				case !exists:
					want[path] = fmt.Sprint(step)
					_, err = c.Create(t.Context(), path, []byte(want[path]), ops.CreateOptions{Parents: true})
				case random.IntN(3) == 0:
					delete(want, path)
					err = c.Delete(t.Context(), path, ops.Any)
				default:
					want[path] = fmt.Sprint(step)
					_, err = c.Set(t.Context(), path, []byte(want[path]), ops.Any)
				}
				require.NoError(t, err)
			}

			for round := range 12 {
				l := start()
				for i := range 1 + random.IntN(5) {
					time.Sleep(time.Duration(random.IntN(60)) * time.Millisecond)
					change(10*round + i)
				}
				time.Sleep(time.Duration(random.IntN(40)) * time.Millisecond)
				l.Signal([]syscall.Signal{syscall.SIGKILL, syscall.SIGTERM}[random.IntN(2)])
				_ = l.Wait()
			}

			l := start()
			testwait.Until(t, fmt.Sprint("the command has seen ", want, " with seed ", seed), func() bool { return maps.Equal(seenValues(dir), want) })
			l.Signal(syscall.SIGTERM)
			_ = l.Wait()
		})
	}
}

// seenValues replays the watch events in the file dir/seen and returns the resulting value of each znode.
func seenValues(dir string) map[string]string {
	text, _ := os.ReadFile(filepath.Join(dir, "seen"))
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		var e struct{ Event, Path, Data string }
		switch err := json.Unmarshal([]byte(line), &e); {
		case err != nil, !strings.HasPrefix(e.Path, "/k/"), e.Event == "children":
		case e.Event == "deleted":
			delete(values, e.Path)
		default:
			values[e.Path] = e.Data
		}
	}
	return values
}
