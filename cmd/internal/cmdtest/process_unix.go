//go:build linux || darwin

package cmdtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// Process is a run of zooctl on some servers.
type Process struct {
	*exec.Cmd
	t   *testing.T
	out string // the file that both of its outputs go to
}

// Start starts zooctl with a home of its own. It ends with the test at the latest.
func Start(t *testing.T, servers string, args ...string) *Process {
	t.Helper()
	p := &Process{Cmd: Command(t.TempDir(), args...), t: t, out: filepath.Join(t.TempDir(), "out")}
	out, err := os.Create(p.out)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close() // zooctl has it
	p.Env = append(p.Env, "ZOOCTL_SERVERS="+servers)
	p.Stdout, p.Stderr = out, out
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // it has ended, as a rule
		_ = p.Process.Kill()
		_ = p.Wait()
		if t.Failed() {
			t.Logf("%q: %v: %s", args, p.ProcessState, p.Said())
		}
	})
	return p
}

// Run runs zooctl to its end with a status, and returns what it has written.
func Run(t *testing.T, status int, servers string, args ...string) string {
	t.Helper()
	p := Start(t, servers, args...)
	p.Ends(status)
	return p.Said()
}

// Said is what it has written so far.
func (p *Process) Said() string {
	b, err := os.ReadFile(p.out)
	if err != nil {
		p.t.Error(err)
	}
	return string(b)
}

// Ends waits for the end of zooctl with a status.
func (p *Process) Ends(status int) {
	p.t.Helper()
	late := time.AfterFunc(clustertest.Patience, func() { _ = p.Process.Kill() })
	defer late.Stop()
	_ = p.Wait() // its status tells
	if got := ptytest.Status(p.ProcessState); got != status {
		p.t.Errorf("%q: status %d (%v), want %d", p.Args[1:], got, p.ProcessState, status)
	}
}

// Signal sends a signal to zooctl.
func (p *Process) Signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}
