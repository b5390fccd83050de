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

// patience is how long a script may take. The longest need ten seconds on a quiet machine.
const patience = 3 * time.Minute

// endIfStuck makes a stuck script fail alone, with its log and a list of its processes. testscript only
// signals the process that it has started, and then waits for all that share its output.
func endIfStuck(env *testscript.Env) {
	mark := "WORK=" + env.WorkDir + "\x00"
	ended, stopped := make(chan struct{}), make(chan struct{})
	var report strings.Builder
	go func() {
		defer close(stopped)
		// Go programs print their stacks on SIGQUIT.
		for wait, signal := patience, syscall.SIGQUIT; ; wait, signal = time.Second, syscall.SIGKILL {
			select {
			case <-ended:
				return
			case <-time.After(wait):
			}
			for _, stuck := range testproc.WithEnvironment(mark) {
				fmt.Fprintf(&report, "\n%v: %d %s", signal, stuck.PID, stuck.CommandLine)
				if p, err := os.FindProcess(stuck.PID); err == nil {
					_ = p.Signal(signal) // it may have ended
				}
			}
		}
	}()
	env.Defer(func() {
		close(ended)
		<-stopped
		if report.Len() > 0 {
			env.T().Fatal("the script was stuck for ", patience, ", with these processes:", report.String())
		}
	})
}
