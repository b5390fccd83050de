//go:build unix

package runner_test

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// asPrepared makes a holder prepare a guard and print its id. The value says what happens to that guard.
const asPrepared = "RUNNER_TEST_PREPARED"

func prepareGuard(fate string) {
	if fate == "" {
		return
	}
	stop := runner.PrepareGuard()
	pid, err := runner.AwaitSpareGuard()
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
	case fate == "stopped":
		stop()
	case fate == "killed":
		for syscall.Kill(pid, syscall.SIGKILL) == nil { // until it is reaped
			_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil)
			time.Sleep(time.Millisecond)
		}
	}
	fmt.Println(pid)
}

func TestSessionHasAGuardWhateverHappensToThePreparedOne(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, fate := range []string{"used", "stopped", "killed"} {
		t.Run(fate, func(t *testing.T) {
			h := hold(t, `echo $PPID; echo $$; exec sleep 1000`, asPrepared+"="+fate)
			pids := h.pids(t, 3)
			prepared, parent := pids[0], pids[1]
			if used := fate == "used"; (parent == prepared) != used || lives(t, prepared) != used {
				t.Errorf("prepared guard %d (lives: %t), parent of the job %d", prepared, lives(t, prepared), parent)
			}
			if err := h.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			h.freed(t, pids[2:])
		})
	}
}
