package scripttest

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// scriptTimeout limits a script's run time. The longest scripts take ten seconds on an idle machine.
const scriptTimeout = 3 * time.Minute

// killIfStuck kills a script's processes after scriptTimeout, so that only this script fails, with its log
// and a process list. testscript alone would signal only its direct child, and then wait for every process
// that shares the child's output.
func killIfStuck(env *testscript.Env) {
	mark := "WORK=" + env.WorkDir + "\x00"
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
			for _, stuck := range testproc.WithEnvironment(mark) {
				fmt.Fprintf(&report, "\n%v: %d %s", signal, stuck.PID, stuck.CommandLine)
				if p, err := os.FindProcess(stuck.PID); err == nil {
					_ = p.Signal(signal) // it may already have exited
				}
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
