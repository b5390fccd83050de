package runner_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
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
	testkind.Slow(t)
	t.Parallel()
	type fate struct{ daemonLives, otherLives, daemonNamed, warned bool }
	for survivors, want := range map[runner.Survivors]fate{
		runner.SurvivorsWarn:  {daemonLives: true, daemonNamed: true, warned: true},
		runner.SurvivorsLeave: {daemonLives: true, otherLives: true},
		runner.SurvivorsKill:  {warned: true},
	} {
		var messages, warnings string
		k := start(t, t.Context(), `echo $(setsid sh -c 'echo $$; exec sleep 1000 >&- 2>&-' &); sleep 1000 >&- & echo $!`, runner.Command{
			Survivors: survivors, Grace: 100 * time.Millisecond,
			OnMessage: func(line string) { messages += line }, OnWarning: func(line string) { warnings += line },
		}, nil)
		daemon, other := k.pid(), k.pid()
		if o, err := k.wait(); o != (runner.Outcome{}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
		got := fate{lives(t, daemon), lives(t, other), strings.Contains(messages, fmt.Sprintf("(%d)", daemon)), strings.Contains(warnings, fmt.Sprintf("(%d)", other))}
		if got != want {
			t.Errorf("survivors %d: %+v, want %+v\n%s\n%s", survivors, got, want, messages, warnings)
		}
	}
}

// pid reads a process id. The process ends with the test at the latest.
func (k *child) pid() int {
	k.t.Helper()
	pid, err := strconv.Atoi(k.line())
	if err != nil {
		k.t.Fatal(err)
	}
	if p, err := os.FindProcess(pid); err == nil { // the handle cannot hit a later process with this id
		k.t.Cleanup(func() { _ = p.Kill() })
	}
	return pid
}

// TestDaemonsAreNamedWhileTheyCallExec: setsid does that when this command ends.
func TestDaemonsAreNamedWhileTheyCallExec(t *testing.T) {
	testkind.Slow(t)
	for range 20 {
		messages := ""
		k := start(t, t.Context(), `setsid sleep 1000 >&- 2>&- & echo $!`, runner.Command{OnMessage: func(line string) { messages += line }}, nil)
		daemon := k.pid()
		if o, err := k.wait(); o != (runner.Outcome{}) || err != nil {
			t.Errorf("%+v %v", o, err)
		}
		if !strings.Contains(messages, fmt.Sprintf("(%d)", daemon)) {
			t.Errorf("daemon %d is not named: %q", daemon, messages)
		}
	}
}
