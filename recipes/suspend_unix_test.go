//go:build unix

package recipes_test

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// doubted is a command under a lock that becomes doubtful for a while.
type doubted struct {
	pid     string
	events  chan string
	outcome runner.Outcome
	err     error
}

// next is what happens next to its lock.
func (d *doubted) next(t *testing.T) string {
	t.Helper()
	select {
	case e := <-d.events: // closed at the end
		return e
	case <-time.After(patience):
		t.Fatal("nothing happens to the lock")
		return ""
	}
}

// stands says whether the command is stopped.
func (d *doubted) stands() bool {
	out, _ := exec.Command("ps", "-o", "stat=", "-p", d.pid).Output() // 1 if there is none
	return strings.HasPrefix(strings.TrimSpace(string(out)), "T")
}

// TestCommandWhileTheLockIsInDoubt: while the servers have not confirmed a lock for half of its session's time, its
// command goes on, stands still, or is ended, as was asked for. If the servers are back before
// the lock is lost, those that are there go on. A machine that is so busy that the lock is lost
// first has shown nothing: then it is done again.
func TestCommandWhileTheLockIsInDoubt(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	for turn := 1; !suspended(t, s, "/turn"+strconv.Itoa(turn)); turn++ {
		if turn == 10 {
			t.Fatal("the lock was lost each time")
		}
	}
}

func suspended(t *testing.T, servers, path string) (shown bool) {
	t.Helper()
	p := wiretest.NewProxy(t, first(servers))
	end := t.TempDir() + "/end"
	all := make(map[runner.OnSuspend]*doubted)
	for _, how := range []runner.OnSuspend{runner.SuspendWait, runner.SuspendStop, runner.SuspendTerm} {
		c := dial(t, p.Addr, 12*time.Second)
		d := &doubted{events: make(chan string, 10)}
		all[how] = d
		t.Cleanup(func() {
			for range d.events { // until it has ended
			}
		})
		pid := t.TempDir() + "/pid"
		go func() { // ends with the test's context
			defer close(d.events)
			d.outcome, d.err = recipes.RunLocked(t.Context(), c, path+"/"+strconv.Itoa(int(how)), recipes.LockOptions{}, runner.Command{
				Argv:      []string{"sh", "-c", `echo $$ > "$1.new"; mv "$1.new" "$1"; until test -e "$2"; do sleep 0.02; done; exit 3`, "sh", pid, end},
				OnSuspend: how, Grace: 100 * time.Millisecond, Notify: func(e runner.Event) { d.events <- e.Event },
			})
		}()
		if d.next(t) != runner.EventAcquired {
			return false
		}
		until(t, "the command runs", func() bool {
			b, err := os.ReadFile(pid)
			d.pid = strings.TrimSpace(string(b))
			return err == nil
		})
	}
	p.Close()
	p.Mute()
	shown = true
	for _, d := range all {
		shown = d.next(t) == runner.EventSuspended && shown
	}
	if shown {
		still := all[runner.SuspendStop]
		until(t, "one stands still", func() bool { return still.stands() || len(still.events) > 0 })
		if all[runner.SuspendWait].stands() {
			t.Error("the one that is to go on stands still")
		}
	}
	p.Open()
	for _, how := range []runner.OnSuspend{runner.SuspendWait, runner.SuspendStop} {
		shown = shown && all[how].next(t) == runner.EventResumed
	}
	if err := os.WriteFile(end, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for how, d := range all {
		for range d.events { // until it has ended
		}
		switch o := d.outcome; {
		case how == runner.SuspendTerm:
			shown = shown && o.Lost
		case o.Lost:
			shown = false
		case o.Code != 3 || d.err != nil:
			t.Errorf("%d: %+v %v", how, o, d.err)
		}
	}
	return shown
}
