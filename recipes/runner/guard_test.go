//go:build unix

package runner_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// asHolder makes the test binary a program that holds /held on the servers that it names
// and runs its arguments meanwhile.
const asHolder = "RUNNER_TEST_HOLD"

// sessionTimeout is longer than a test takes, so that the session does not expire by itself.
const sessionTimeout = 40 * time.Second

// asShort makes the session of that program one of ten seconds.
const asShort = "RUNNER_TEST_SHORT"

func holderMain(servers string) int {
	ctx, timeout := context.Background(), sessionTimeout
	if os.Getenv(asShort) != "" {
		timeout = 10 * time.Second
	}
	prepareGuard(os.Getenv(asPrepared))
	c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: timeout, ConnectTimeout: time.Minute})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer c.Close()
	node, err := c.Create(ctx, "/held", nil, ops.CreateOptions{Ephemeral: true})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	l := lease.Keep(c, node, 0)
	defer l.Stop()
	o, err := runner.Run(ctx, runner.Command{
		Argv: os.Args[1:], Stdout: os.Stdout, Stderr: os.Stderr, Grace: 200 * time.Millisecond,
		OnMessage: func(line string) { fmt.Fprintln(os.Stderr, line) },
	}, l)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	if o.Lost {
		return 79
	}
	return o.Code
}

// holder is such a program under way.
type holder struct {
	*exec.Cmd
	lines  *bufio.Reader
	proxy  *wiretest.Proxy // between it and the servers
	c      *ops.Conn       // the test's own session
	events <-chan ops.Event
}

func hold(t *testing.T, script string, env ...string) *holder {
	t.Helper()
	servers := clustertest.Start(t, 3)
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h := &holder{Cmd: exec.Command(exe, "sh", "-c", script), proxy: wiretest.NewProxy(t, clustertest.First(servers))}
	h.Env = append(append(os.Environ(), asHolder+"="+h.proxy.Addr), env...)
	h.Stderr = os.Stderr
	out, err := h.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Process.Kill(); _ = h.Wait() })
	h.lines = bufio.NewReader(out)
	h.c, err = ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 30 * time.Second, ConnectTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.c.Close() })
	return h
}

// pids reads process ids that the script prints, n lines.
func (h *holder) pids(t *testing.T, n int) (pids []int) {
	t.Helper()
	for range n {
		line, err := h.lines.ReadString('\n')
		var pid int
		if _, bad := fmt.Sscan(line, &pid); err != nil || bad != nil || pid < 2 {
			t.Fatalf("no process id: %q %v", line, err)
		}
		pids = append(pids, pid)
	}
	if err := h.c.Sync(t.Context(), "/held"); err != nil {
		t.Fatal(err)
	}
	_, ok, events, err := h.c.ExistsW(t.Context(), "/held")
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	h.events = events
	return pids
}

// freed waits until /held is gone, and checks that no process lived to see it. The servers must
// have been asked to end the session: else it would have ended when its time was up.
func (h *holder) freed(t *testing.T, pids []int) {
	t.Helper()
	select {
	case ev := <-h.events:
		for _, pid := range pids {
			if lives(t, pid) {
				t.Errorf("%v, and process %d is still there", ev, pid)
			}
		}
	case <-time.After(clustertest.Patience):
		t.Fatal("what was held is not free")
	}
	if h.proxy.Counts()[wire.OpCloseSession] == 0 {
		t.Error("the guard has not closed the session")
	}
}

// leaves has a shell start a process that leaves the group, and print its number.
const leaves = `exec 3>&1; setsid sh -c 'echo $$ >&3; exec sleep 1000' & `

// TestStoppedProgramDoesNotOutliveTheLease: a command does not outlive its lease because the program that runs it is
// stopped.
func TestStoppedProgramDoesNotOutliveTheLease(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	h := hold(t, `echo $$; sleep 1000 & echo $!; wait`, asShort+"=1")
	pids := h.pids(t, 2)
	if err := h.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	select {
	case ev := <-h.events:
		for _, pid := range pids {
			if lives(t, pid) {
				t.Errorf("%v, and process %d is still there", ev, pid)
			}
		}
	case <-time.After(time.Minute):
		t.Fatal("the servers keep the session of a program that is stopped")
	}
	if err := h.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	if err := h.Wait(); h.ProcessState.ExitCode() != 79 {
		t.Errorf("it ends with %v", err)
	}
}

// TestDaemonsEndWithACommandThatIsToldTo: a process that has left the group of its command ends with it when that is
// told to end.
func TestDaemonsEndWithACommandThatIsToldTo(t *testing.T) {
	testkind.Linux(t, "elsewhere a job is only its process group")
	t.Parallel()
	h := hold(t, `echo $$; `+leaves+` wait`)
	pids := h.pids(t, 2)
	if err := h.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	h.freed(t, pids)
}

// TestNothingOutlivesAKilledProgram: of a program that is killed with SIGKILL nothing stays: not the group of its
// command, not what has left the group, not the session.
func TestNothingOutlivesAKilledProgram(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for name, script := range map[string]string{
		"group":        `echo $$; sleep 1000 & echo $!; wait`,
		"ignores TERM": `trap "" TERM; echo $$; sleep 1000 & echo $!; wait`,
		"has left":     `echo $$; ` + leaves + ` wait`,
	} {
		t.Run(name, func(t *testing.T) {
			if name == "has left" {
				testkind.Linux(t, "elsewhere a job is only its process group")
			}
			h := hold(t, script)
			pids := h.pids(t, 2)
			if err := h.Process.Signal(syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			h.freed(t, pids)
		})
	}
}
