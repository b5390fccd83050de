//go:build linux || darwin

package server_test

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// dirEnv is the environment variable that passes the data directory to the subprocess.
const dirEnv = "ZOOCTL_TEST_DIR"

// runInSubprocess reruns the current test in a subprocess, which gets its data directory from an environment
// variable.
func runInSubprocess(t *testing.T, attr *syscall.SysProcAttr) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(t.Context(), exe, "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout="+testwait.Timeout.String())
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), dirEnv+"="+t.TempDir()), attr
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

func TestFileSizeLimitStopsServerWithoutDataLoss(t *testing.T) {
	dir := os.Getenv(dirEnv)
	if dir == "" {
		require.NoError(t, runInSubprocess(t, nil))
		return
	}

	signal.Ignore(unix.SIGXFSZ) // make the write return an error instead of killing the process
	var old unix.Rlimit
	require.NoError(t, unix.Getrlimit(unix.RLIMIT_FSIZE, &old))
	limit := old
	limit.Cur = 3 << 20 // smaller than one log segment

	fillDisk(t, dir, unix.EFBIG,
		func() { require.NoError(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &limit)) },
		func() { require.NoError(t, unix.Setrlimit(unix.RLIMIT_FSIZE, &old)) })
}

// fillDisk checks that a server stops with an error when its disk is full. It then frees the space, restarts the
// server and checks that no acknowledged write was lost.
func fillDisk(t *testing.T, dir string, want error, fill, relieve func()) {
	e := startEnsemble(t, 1, tick)
	e.stop(0)
	e.dirs[0] = dir
	e.restart(0)

	acked := e.writeUntilStopped(fill)
	s := e.servers[0]
	err := s.Err()
	require.ErrorIs(t, err, want, "error that stopped the server")
	assert.ErrorContains(t, err, dir, "error that stopped the server")
	assert.NotZero(t, acked, "number of acknowledged writes")
	t.Logf("after %d writes: %v", acked, s.Err())

	e.stop(0)
	relieve()
	e.restart(0)
	c := e.connect(0)
	for k := range acked {
		got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(fmt.Sprintf("/n%d", k))))
		assert.Equal(t, len(largeValue()), len(got), "data length of write %d of %d", k, acked)
	}
	c.Must(wire.OpCreate, wiretest.Create("/after", "", 0))
}

func largeValue() string { return strings.Repeat("x", 256<<10) }

// writeUntilStopped calls limit() to restrict disk space, and then creates znodes until e.servers[0] stops with an
// error. It returns the number of acknowledged writes.
func (e *ensemble) writeUntilStopped(limit func()) (acked int) {
	e.t.Helper()
	c := e.connect(0)
	limit()

	for {
		c.Send(wire.OpCreate, wiretest.Create(fmt.Sprintf("/n%d", acked), largeValue(), 0))
		r, err := c.TryRecv()
		if err != nil {
			break
		}
		require.Equal(e.t, wire.CodeOK, r.Err, "reply to write %d", acked)
		acked++
	}

	select {
	case <-e.servers[0].Failed():
	case <-time.After(testwait.Timeout):
		e.t.Fatal("the server closed the connection but did not stop")
	}
	return acked
}
