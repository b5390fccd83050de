package manual

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// participant is a running process, started by a test to execute an example from the manual.
type participant struct {
	t      *testing.T
	cmd    *exec.Cmd
	logs   string // the directory with the files stdout and stderr
	exited chan struct{}
}

// startParticipant runs argv in its own process group, which is killed when the test finishes.
func startParticipant(t *testing.T, dir string, env []string, argv ...string) *participant {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*testwait.Timeout)
	p := &participant{t: t, logs: t.TempDir(), exited: make(chan struct{})}
	p.cmd = exec.CommandContext(ctx, "sh", append([]string{"-c", `exec "$@" >"$0/stdout" 2>"$0/stderr"`, p.logs}, argv...)...)
	p.cmd.Dir, p.cmd.Env, p.cmd.SysProcAttr = dir, append(os.Environ(), env...), &syscall.SysProcAttr{Setpgid: true}
	p.cmd.Cancel = func() error { return syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) }
	t.Cleanup(cancel)

	require.NoError(t, p.cmd.Start())
	go func() {
		defer close(p.exited)
		_ = p.cmd.Wait() // participant.wait reports the exit code
	}()
	t.Cleanup(func() { <-p.exited })
	return p
}

func (p *participant) wait() (code int) {
	<-p.exited
	return p.cmd.ProcessState.ExitCode()
}

func (p *participant) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

func (p *participant) output(stream string) string {
	return readFile(p.t, filepath.Join(p.logs, stream))
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(text)
}
