//go:build unix

package recipes_test

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// monitoredCommand is a command that runs under a lock. The test is notified when the state of the lock changes.
type monitoredCommand struct {
	pid     string
	events  chan string
	outcome runner.Outcome
	err     error
}

// nextEvent returns the next notification about the state of the command's lock, or "" once RunLocked has returned.
func (c *monitoredCommand) nextEvent(t *testing.T) string {
	t.Helper()
	select {
	case e := <-c.events:
		return e
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting for a lease event")
		return ""
	}
}

// isStopped reports whether a signal has stopped the command.
func (c *monitoredCommand) isStopped() bool {
	out, _ := exec.Command("ps", "-o", "stat=", "-p", c.pid).Output() // ps fails if the process does not exist
	return strings.HasPrefix(strings.TrimSpace(string(out)), "T")
}

// The test disconnects a lock holder for more than half of the session timeout. Command.OnSuspend selects whether the
// holder's command keeps running, is paused or is terminated. A running or paused command must finish normally after
// the reconnect. On a busy machine the lock can be lost before the reconnect, in which case the test tries again.
func TestLockHolderCanPauseOrTerminateItsCommandOnConnectionLoss(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := startEnsemble(t)
	for turn := 1; !checkSuspendPolicies(t, s, "/turn"+strconv.Itoa(turn)); turn++ {
		if turn == 10 {
			t.Fatal("all 10 runs were inconclusive, want one in which the commands are suspended and resumed")
		}
	}
}

func checkSuspendPolicies(t *testing.T, servers, path string) (conclusive bool) {
	t.Helper()

	p := wiretest.NewProxy(t, firstServer(servers))
	end := t.TempDir() + "/end"
	all := make(map[runner.OnSuspend]*monitoredCommand)

	for _, policy := range []runner.OnSuspend{runner.SuspendWait, runner.SuspendStop, runner.SuspendTerm} {
		c := dial(t, p.Addr, 12*time.Second)
		d := &monitoredCommand{events: make(chan string, 10)}
		all[policy] = d
		t.Cleanup(func() {
			for range d.events { // wait for RunLocked to return
			}
		})

		pid := t.TempDir() + "/pid"
		go func() { // this goroutine exits when the test's context is canceled
			defer close(d.events)
			d.outcome, d.err = recipes.RunLocked(t.Context(), c, path+"/"+strconv.Itoa(int(policy)), recipes.LockOptions{}, runner.Command{
				Argv:      []string{"sh", "-c", `echo $$ > "$1.new"; mv "$1.new" "$1"; until test -e "$2"; do sleep 0.02; done; exit 3`, "sh", pid, end},
				OnSuspend: policy, Grace: 100 * time.Millisecond, Notify: func(e runner.Event) { d.events <- e.Event },
			})
		}()

		if d.nextEvent(t) != runner.EventAcquired {
			return false
		}
		testwait.Until(t, "the command runs", func() bool {
			b, err := os.ReadFile(pid)
			d.pid = strings.TrimSpace(string(b))
			return err == nil
		})
	}

	p.Close()
	p.Mute()
	conclusive = true
	for _, d := range all {
		conclusive = d.nextEvent(t) == runner.EventSuspended && conclusive
	}
	if conclusive {
		paused := all[runner.SuspendStop]
		testwait.Until(t, "the command with SuspendStop is paused", func() bool { return paused.isStopped() || len(paused.events) > 0 })
		assert.False(t, all[runner.SuspendWait].isStopped(), "the command with SuspendWait must not be paused")
	}

	p.Open()
	for _, policy := range []runner.OnSuspend{runner.SuspendWait, runner.SuspendStop} {
		conclusive = conclusive && all[policy].nextEvent(t) == runner.EventResumed
	}

	require.NoError(t, os.WriteFile(end, nil, 0o600))
	for policy, d := range all {
		for range d.events { // wait for RunLocked to return
		}
		switch o := d.outcome; {
		case policy == runner.SuspendTerm:
			conclusive = conclusive && o.Lost
		case o.Lost:
			conclusive = false
		case o.Code != 3 || d.err != nil:
			t.Errorf("OnSuspend %v: RunLocked() = %+v, %v; want exit code 3 and no error", policy, o, d.err)
		}
	}
	return conclusive
}
