package runner_test

import (
	"io"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/runner"
)

// TestDaemonsLeaveTheirGroup: a daemon goes on after the command that has started it, although
// it is still in the command's group when that ends. RUNNER_DAEMONS says how many to start.
func TestDaemonsLeaveTheirGroup(t *testing.T) {
	for range clustertest.EnvInt(t, "RUNNER_DAEMONS", 5) {
		k := start(t, t.Context(), `setsid sleep 1000 >&- 2>&- & echo $!`, runner.Command{}, nil)
		pid, err := strconv.Atoi(k.line())
		if err != nil {
			t.Fatal(err)
		}
		if o, err := k.wait(); o != (runner.Outcome{}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
		if !lives(t, pid) {
			t.Errorf("daemon %d was ended", pid)
		}
		_ = syscall.Kill(pid, syscall.SIGKILL) // it is this test's
	}
}

// TestDaemonsAndLeftovers: what becomes of a daemon and of a process that stays in the group, and whether
// the user is told.
func TestDaemonsAndLeftovers(t *testing.T) {
	for name, c := range map[string]struct {
		survivors   runner.Survivors
		daemonLives bool
		named       bool
	}{
		"warn":  {runner.SurvivorsWarn, true, true},
		"leave": {runner.SurvivorsLeave, true, false},
		"kill":  {runner.SurvivorsKill, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			var told []string
			k := start(t, t.Context(), `setsid sleep 1000 >&- 2>&- & echo $!; sleep 1000 & echo $!`,
				runner.Command{Survivors: c.survivors, Tell: func(line string) { told = append(told, line) }}, nil)
			daemon, err := strconv.Atoi(k.line())
			if err != nil {
				t.Fatal(err)
			}
			other := k.line()
			if o, err := k.wait(); o != (runner.Outcome{}) || err != nil {
				t.Errorf("%+v %v", o, err)
			}
			if lives(t, daemon) != c.daemonLives || !isGone(t, other) {
				t.Errorf("the daemon lives: %v; the process in the group is gone: %v", lives(t, daemon), isGone(t, other))
			}
			if named := strings.Contains(strings.Join(told, "\n"), "("+strconv.Itoa(daemon)+")"); named != c.named {
				t.Errorf("told: %q", told)
			}
			_ = syscall.Kill(daemon, syscall.SIGKILL) // it is this test's
		})
	}
}

// TestDaemonsAreFoundWhileTheyCallExec: the kernel shows no environment of a process while that calls exec, as
// setsid does when this command ends.
func TestDaemonsAreFoundWhileTheyCallExec(t *testing.T) {
	for range 50 {
		told := ""
		k := start(t, t.Context(), `setsid sleep 1000 >&- 2>&- & echo $!`, runner.Command{Tell: func(line string) { told += line }}, nil)
		pid := k.line()
		if o, err := k.wait(); o != (runner.Outcome{}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
		if !strings.Contains(told, "("+pid+")") {
			t.Errorf("daemon %s is not named: %q", pid, told)
		}
		if daemon, err := strconv.Atoi(pid); err == nil {
			_ = syscall.Kill(daemon, syscall.SIGKILL) // it is this test's
		}
	}
}

// TestFullPipeDelaysNobody: a command whose lease is lost ends, and Run returns, although what
// the user is told cannot be written.
func TestFullPipeDelaysNobody(t *testing.T) {
	full, write := io.Pipe() // without a reader
	l := &pledge{deadline: time.Now().Add(time.Hour), lost: make(chan struct{}), err: errTest}
	k := start(t, t.Context(), `trap "" TERM; echo ready; while :; do sleep 0.01; done`, runner.Command{
		Grace:  50 * time.Millisecond,
		Tell:   func(line string) { _, _ = io.WriteString(write, line) },
		Notify: func(runner.Event) { _, _ = io.WriteString(write, "event") },
	}, l)
	t.Cleanup(func() { _ = full.Close() }) // before start's own cleanup
	k.expect("ready")
	close(l.lost)
	select {
	case <-k.done:
	case <-time.After(patience):
		t.Fatal("the command goes on")
	}
	if o, err := k.wait(); o.Signal != syscall.SIGKILL || !o.Lost || err != nil {
		t.Errorf("%+v %v", o, err)
	}
}
