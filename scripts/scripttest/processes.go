package scripttest

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// scriptTimeout limits a script's run time. It leaves time for a wait in the script to time out first, which gives
// a more precise message.
const scriptTimeout = testwait.Timeout + time.Minute

// gracePeriod is how long a leftover process gets to close its session, which other scripts may be able to see.
const gracePeriod = 5 * time.Second

// processesOf returns the processes that a script has started, including daemons.
func processesOf(env *testscript.Env) []testproc.Process {
	return testproc.WithEnvironment("WORK=" + env.WorkDir + "\x00")
}

func sendSignal(pid int, signal syscall.Signal) {
	if p, err := os.FindProcess(pid); err == nil {
		_ = p.Signal(signal) // it may already have exited
		_ = p.Release()
	}
}

// terminateLeftovers terminates the processes of a finished script, and waits until they have exited.
func terminateLeftovers(t testing.TB, env *testscript.Env) {
	t.Helper()
	began, notified := time.Now(), map[int]bool{}
	testwait.Until(t, "the script's processes have exited", func() bool {
		left := processesOf(env)
		for _, p := range left {
			if time.Since(began) > gracePeriod {
				sendSignal(p.PID, syscall.SIGKILL)
			} else if !notified[p.PID] {
				notified[p.PID] = true
				sendSignal(p.PID, syscall.SIGTERM)
			}
		}
		return len(left) == 0
	})
}

// killIfStuck kills a script's processes after scriptTimeout, so that only this script fails, with its log
// and a process list. testscript alone would signal only its direct child, and then wait for every process
// that shares the child's output.
func killIfStuck(env *testscript.Env) {
	ended, stopped := make(chan struct{}), make(chan struct{})
	var report strings.Builder

	go func() {
		defer close(stopped)
		// Send SIGQUIT first, so that Go programs print their stacks, and then SIGKILL every second.
		for wait, signal := scriptTimeout, syscall.SIGQUIT; ; wait, signal = time.Second, syscall.SIGKILL {
			select {
			case <-ended:
				return
			case <-time.After(wait):
			}
			for _, stuck := range processesOf(env) {
				fmt.Fprintf(&report, "\n%v: %d %s", signal, stuck.PID, stuck.CommandLine)
				sendSignal(stuck.PID, signal)
			}
		}
	}()

	env.Defer(func() {
		close(ended)
		<-stopped
		if report.Len() > 0 {
			env.T().Fatal("the script was stuck for ", scriptTimeout, ", with these processes:", report.String())
		}
	})
}
