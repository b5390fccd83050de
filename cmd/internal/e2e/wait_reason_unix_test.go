//go:build linux || darwin

package e2e_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestWaitsExplainThemselvesOnlyOnATerminal(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	run := func(line string) string { return cmdtest.Run(t, 0, servers, strings.Fields(line)...) }
	onTerminal := func(line string) *ptytest.Terminal {
		cmd := cmdtest.Command(t.TempDir(), strings.Fields("-z "+servers+" "+line)...)
		cmd.Env = append(cmd.Env, "TERM=xterm")
		return ptytest.Start(t, cmd)
	}

	stubbornJob := filepath.Join(t.TempDir(), "job.sh")
	require.NoError(t, os.WriteFile(stubbornJob, []byte(`trap '' TERM; echo started >&2; while test -e "$0"; do sleep 0.2; done`), 0o600))
	silentServer, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silentServer.Close()

	for _, line := range []string{"pool submit /busy x", "queue push /later x --delay 1h", "queue push /once x", "barrier set /gate", "create -p /group/a", "pool submit /pool x --id a --tags cuda", "pool submit /pool x --id second-task-with-a-long-name --after a"} {
		run(line)
	}
	run("create /group/zooctl_keep__2147483647") // a placeholder is not a member
	fillQueue(t, servers, "/full")

	var piped strings.Builder
	script := cmdtest.Command(t.TempDir(), "-z", servers, "latch", "wait", "/latch", "-w", "5m")
	script.Stderr = &piped
	require.NoError(t, script.Start())
	t.Cleanup(func() { _ = script.Process.Kill() })

	quiet, latch := onTerminal("latch wait /latch --quiet"), onTerminal("latch wait /latch")
	onTerminal("barrier run /leave -n 2 -- sleep 600")
	onTerminal("elect run /leader --id a --grace 5m -- sh " + stubbornJob).Expect("started")
	busyWorker := onTerminal("pool worker /busy -- sh " + stubbornJob)
	busyWorker.Expect("started")

	waiting := make(map[string]*ptytest.Terminal) // start all commands first, so that their delays overlap
	for line, want := range map[string]string{
		"barrier enter /enter -n 3 --id a":                `1 of 3 processes have arrived at /enter: "a"`,
		"barrier run /run -n 2 -- true":                   "1 of 2 processes have arrived at /run",
		"barrier run /leave -n 2 -- true":                 "other members to finish at /leave",
		"barrier wait /gate":                              "barrier to be cleared: /gate",
		"group wait /group -n 2":                          "1 of 2 members have joined /group",
		"group wait /typo":                                "group that does not exist yet: /typo",
		"queue pop /typo -w 5m":                           "queue that does not exist yet: /typo",
		"queue push /full x -w 5m":                        "room in the queue /full",
		"latch wait /typo -w 0":                           "the latch /typo does not exist",
		"wait /gate /typo":                                "/typo does not exist",
		"pool wait /pool":                                 "] 0 of 2 finished; no worker has the tags cuda (task a)",
		"pool wait /pool second-task-with-a-long-name":    "] 0 of 1 finished; no worker has the tags cuda (task a)",
		"pool drain /busy":                                "finish their tasks and leave /busy",
		"elect resign /leader":                            "the leader a to resign from /leader",
		"health -w 5m -z " + silentServer.Addr().String(): "servers to become healthy",
		"pool worker /pool -- true":                       "waiting in /pool: no worker has the tags cuda",
		"pool worker /empty -- true":                      "the empty pool /empty",
		"queue work /once -- true":                        "the empty queue /once",
		"queue work /later --until-empty -- true":         "delayed items or retries in /later",
		"pool ls /pool":                                   "needs tags cuda",
	} {
		waiting[want] = onTerminal(line)
	}

	for want, terminal := range waiting {
		terminal.Expect(want)
	}
	assert.NotContains(t, busyWorker.Seen(), "waiting", "output of a worker since its job started")
	assert.NotContains(t, run("pool ls /pool"), "cuda", "piped output of pool ls")

	latch.Expect("latch that does not exist yet: /latch")
	run("latch create /latch 2")
	run("create /latch/zooctl_keep__2147483647") // a placeholder is not a hit
	run("latch hit /latch")
	latch.Expect("1 of 2 hits")
	run("latch hit /latch")
	assert.Zero(t, latch.Ends(), "exit code on a terminal")
	assert.Zero(t, quiet.Ends(), "exit code with --quiet")
	assert.Empty(t, quiet.Seen(), "output with --quiet")
	require.NoError(t, script.Wait(), "latch wait without a terminal")
	assert.Empty(t, piped.String(), "stderr without a terminal")
}
