//go:build unix

package coord_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func awaitLog(t *testing.T, p *cmdtest.Process, text string) {
	t.Helper()
	testwait.Until(t, strings.Join(p.Args[1:], " ")+" logs: "+text, func() bool { return strings.Contains(p.OutputSoFar(), text) })
}

func TestLongRunningCommandsLogTheStartAndEndOfAnOutage(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))

	var processes []*cmdtest.Process
	for _, line := range []string{"elect run /e -- sleep 600", "group join /g a", "queue work /q -- true", "pool worker /p -- true", "latch wait /l"} {
		p := cmdtest.StartWithDefaultConnectTimeout(t, proxy.Addr, strings.Fields("--trace --session-timeout 5m "+line)...)
		awaitLog(t, p, "ms ok") // a successful request in the --trace output shows that the command is connected
		processes = append(processes, p)
	}
	watcher := cmdtest.StartWithDefaultConnectTimeout(t, proxy.Addr, "watch", "/zookeeper", "--initial")
	awaitLog(t, watcher, "/zookeeper")
	processes = append(processes, watcher)

	proxy.Close()
	proxy.Sever()
	for _, p := range processes {
		awaitLog(t, p, "no server can be reached")
	}

	proxy.Open()
	for _, p := range processes {
		awaitLog(t, p, "a server is reachable again after ")
	}
}

// The test pauses "zooctl lock run" until its session expires. The error must name both causes: the process was paused,
// and the server granted a shorter session timeout than zooctl requested.
func TestErrorExplainsWhyLockWasLost(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := testzk.Embedded(t, 1, func(c *server.Config) { c.MaxTimeout = 10 * time.Second })
	p := cmdtest.Start(t, servers, "lock", "run", "/l", "--", "sh", "-c", "echo started; sleep 600")
	awaitLog(t, p, "started")

	p.Signal(syscall.SIGSTOP)
	cmdtest.AwaitContenders(t, testzk.Dial(t, servers), "/l", 0)
	p.Signal(syscall.SIGCONT)

	p.ExpectExit(79)
	for _, want := range []string{"was paused for", "maxSessionTimeout reduced the session timeout from 32s to 10s"} {
		assert.Contains(t, p.OutputSoFar(), want, "output of lock run")
	}
}

// "elect run" must be able to restart its child process and to exit on SIGTERM while nothing reads its stderr.
func TestFullStderrPipeDoesNotBlockElectionCommand(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer w.Close()
	defer r.Close()
	go w.Write(make([]byte, 1<<20)) // fills the pipe, and fails when the pipe is closed

	home := t.TempDir()
	c := cmdtest.Command(home, "-z", clustertest.Start(t, 1), "--trace", "elect", "run", "/e", "--rejoin", "--",
		"sh", "-c", "mkdir first 2>/dev/null && exit 1; touch second; exec sleep 600")
	c.Dir, c.Stderr = home, w
	require.NoError(t, c.Start())
	defer c.Process.Kill()

	testwait.Until(t, "the command is restarted", cmdtest.FileExists(filepath.Join(home, "second")))
	c.Process.Signal(syscall.SIGTERM)
	if err := c.Wait(); c.ProcessState.ExitCode() != 143 {
		t.Errorf("Wait: %v, want exit code 143", err)
	}
}

func TestFinalErrorWaitsForSlowStderrAfterLockIsReleased(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()

	server, home := clustertest.Start(t, 1), t.TempDir()
	c := cmdtest.Command(home, "-z", server, "lock", "run", "/l", "--max-hold", "3s", "--", "sh", "-c", "touch started; exec yes >&2")
	c.Dir, c.Stderr = home, w
	require.NoError(t, c.Start())
	defer c.Wait()
	defer c.Process.Kill()
	w.Close()

	testwait.Until(t, "the job starts", cmdtest.FileExists(filepath.Join(home, "started")))
	cmdtest.Run(t, 0, server, "lock", "run", "/l", "--", "sleep", "3") // longer than zooctl waits for a notice

	log, err := io.ReadAll(r)
	require.NoError(t, err)
	assert.Contains(t, strings.ReplaceAll(string(log), "y\n", ""), "exceeded the time limit", "stderr")
}
