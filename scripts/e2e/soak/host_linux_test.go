package soak

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// A host runs zooctl processes in a directory of their own.
type host struct {
	t        *testing.T
	dir      string
	servers  []string
	services []*service
}

func newHost(t *testing.T, servers []string) *host {
	dir := t.TempDir()
	program := cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), must.Get(os.Executable())(t))
	require.NoError(t, os.Symlink(program, filepath.Join(dir, "zooctl")))

	return &host{t: t, dir: dir, servers: servers}
}

func (h *host) command(args ...string) *exec.Cmd {
	c := exec.Command(filepath.Join(h.dir, "zooctl"), args...)
	c.Dir = h.dir
	c.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + h.dir, "TMPDIR=" + h.dir, "ZOOCTL_SERVERS=" + strings.Join(h.servers, ",")}
	testproc.KillOnTestExit(c)
	return c
}

// run runs a batch command with a connect timeout that outlasts any fault, and returns its stdout.
func (h *host) run(stdin string, args ...string) (string, error) {
	var stderr strings.Builder
	c := h.command(args...)
	c.Env = append(c.Env, "ZOOCTL_CONNECT_TIMEOUT="+testwait.Timeout.String())
	c.Stdin = strings.NewReader(stdin)
	c.Stderr = &stderr

	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("zooctl %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return string(out), err
}

// read returns the contents of a file that a process has written.
func (h *host) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(h.dir, name)) // a missing file counts as empty
	return string(text)
}

// A service is a zooctl process that runs for the whole test. Its stderr goes to the file NAME.log.
type service struct {
	name   string
	cmd    *exec.Cmd
	exited chan struct{}
}

func (h *host) start(name string, stdin io.Reader, args ...string) *service {
	log := must.Get(os.Create(filepath.Join(h.dir, name+".log")))(h.t)
	defer log.Close()

	s := &service{name: name, cmd: h.command(args...), exited: make(chan struct{})}
	s.cmd.Stdin = stdin
	s.cmd.Stderr = log
	require.NoError(h.t, s.cmd.Start(), "start %s", name)
	h.services = append(h.services, s)

	go func() {
		defer close(s.exited)
		_ = s.cmd.Wait() // the callers check ProcessState
	}()

	h.t.Cleanup(func() {
		defer s.cmd.Process.Kill()
		h.stop(s)
		if h.t.Failed() {
			text := h.read(name + ".log")
			h.t.Logf("%s: %v; its log ends with:\n%s", name, s.cmd.ProcessState, text[max(0, len(text)-2000):])
		}
	})
	return s
}

func (s *service) hasExited() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// stop sends SIGTERM to a service, and waits until it exits.
func (h *host) stop(s *service) {
	_ = s.cmd.Process.Signal(syscall.SIGTERM) // it may already have exited
	testwait.Until(h.t, s.name+" exits", s.hasExited)
}

// stopWorker stops a worker, and checks that its health check has made it pause repeatedly.
func (h *host) stopWorker(s *service) {
	h.stop(s)
	assert.Zero(h.t, s.cmd.ProcessState.ExitCode(), "exit code of %s", s.name)

	pauses := strings.Count(h.read(s.name+".log"), "takes no new work")
	h.t.Logf("%s: %d pauses", s.name, pauses)
	assert.Greater(h.t, pauses, 1, "pauses of %s", s.name)
}
