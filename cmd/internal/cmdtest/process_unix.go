//go:build linux || darwin

package cmdtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// Process is a zooctl process started by a test.
type Process struct {
	*exec.Cmd
	t          *testing.T
	outputFile string // the file that receives stdout and stderr
}

// Start starts zooctl with a temporary home directory. The process is killed when the test finishes.
func Start(t *testing.T, servers string, args ...string) *Process {
	t.Helper()
	return start(t, args, "ZOOCTL_SERVERS="+servers)
}

// StartWithDefaultConnectTimeout is like [Start], but applies [DefaultConnectTimeout].
func StartWithDefaultConnectTimeout(t *testing.T, servers string, args ...string) *Process {
	t.Helper()
	return start(t, args, "ZOOCTL_SERVERS="+servers, DefaultConnectTimeout)
}

func start(t *testing.T, args []string, env ...string) *Process {
	t.Helper()
	home := t.TempDir()
	p := &Process{Cmd: Command(home, args...), t: t, outputFile: filepath.Join(t.TempDir(), "out")}
	out, err := os.Create(p.outputFile)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close() // the child has its own descriptor

	p.Env = append(p.Env, env...)
	p.Stdout, p.Stderr = out, out
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { // usually the process has already exited
		_ = p.Process.Kill()
		_ = p.Wait()
		StopOrphans(t, home)
		if t.Failed() {
			t.Logf("output of zooctl %q (%v):\n%s", args, p.ProcessState, p.OutputSoFar())
		}
	})
	return p
}

// Run runs zooctl, checks that it exits with status, and returns its combined output.
func Run(t *testing.T, status int, servers string, args ...string) string {
	t.Helper()
	p := Start(t, servers, args...)
	p.ExpectExit(status)
	return p.OutputSoFar()
}

// OutputSoFar returns the combined stdout and stderr written so far.
func (p *Process) OutputSoFar() string {
	b, err := os.ReadFile(p.outputFile)
	if err != nil {
		p.t.Error(err)
	}
	return string(b)
}

// ExpectExit waits for the process to exit and checks its exit code.
func (p *Process) ExpectExit(status int) {
	p.t.Helper()
	late := time.AfterFunc(testwait.Timeout, func() { _ = p.Process.Kill() })
	defer late.Stop()
	_ = p.Wait() // the exit code is checked below
	if got := ptytest.Status(p.ProcessState); got != status {
		p.t.Errorf("zooctl %q exited with %d (%v), want %d", p.Args[1:], got, p.ProcessState, status)
	}
}

// Signal sends a signal to zooctl.
func (p *Process) Signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}
