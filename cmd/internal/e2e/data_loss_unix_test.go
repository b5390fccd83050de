//go:build unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// The backup is from the current epoch, so only the znodes reveal the restore. Each worker has work left that it
// cannot start: a delayed item, or a task that needs a tag. A paused queue worker reads the queue in its own way.
func TestUntilEmptyDistinguishesARestoreFromDeletedWork(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "copies the data directory of zooctl server")
	t.Parallel()

	for event, want := range map[string]int{"restore": 79, "restart and deletion": 0} {
		t.Run(event, func(t *testing.T) {
			t.Parallel()
			home, port := t.TempDir(), cmdtest.FreePorts(t, 1)[0]
			config, data, addr := filepath.Join(home, "zoo.cfg"), filepath.Join(home, "data"), fmt.Sprint("127.0.0.1:", port)
			cmdtest.WriteFile(t, config, fmt.Sprintf("dataDir=%s\nclientPort=%d\nadmin.enableServer=false\n", data, port))
			server := cmdtest.StartServer(t, home, config)

			run := func(args ...string) string { return cmdtest.Run(t, 0, addr, args...) }
			run("pool", "init", "/p")
			run("create", "-p", "/q/entries")
			require.NoError(t, os.CopyFS(data+".backup", os.DirFS(data)))

			run("pool", "submit", "/p", "task", "--id", "last", "--tags", "gpu")
			run("queue", "push", "/q", "item", "--delay", "1h")

			pool := cmdtest.Start(t, addr, "pool", "worker", "/p", "--until-empty", "--trace", "--", "true")
			queue := cmdtest.Start(t, addr, "queue", "work", "/q", "--until-empty", "--trace", "--", "true")
			testwait.Until(t, "both workers have seen their work", func() bool {
				return strings.Contains(pool.OutputSoFar(), "/p/tasks/last") && strings.Contains(queue.OutputSoFar(), "/q/idle")
			})

			paused := cmdtest.Start(t, addr, "queue", "work", "/q", "--until-empty", "--health", "false", "--trace", "--", "true")
			testwait.Until(t, "the paused worker has seen the item", func() bool {
				return strings.Contains(paused.OutputSoFar(), "/q/entries/entry")
			})

			server.Process.Kill()
			server.Wait()
			if event == "restore" {
				require.NoError(t, os.RemoveAll(data))
				require.NoError(t, os.Rename(data+".backup", data))
			}
			cmdtest.StartServer(t, home, config)
			if event != "restore" {
				run("pool", "cancel", "/p", "--all")
				run("queue", "clear", "/q", "--yes")
			}

			pool.ExpectExit(want)
			queue.ExpectExit(want)
			paused.ExpectExit(want)
		})
	}
}
