//go:build unix

package runner

import (
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const suspendRejectedMessage = "not stopped: Ctrl-Z is ignored because a suspended command would lose its lock"

var (
	// leasedJobs counts the jobs under a lease. Their leases would expire if this program were suspended.
	leasedJobs atomic.Int32
	// forwardingRuns counts the Run calls that handle signals, including SIGTSTP, themselves.
	forwardingRuns atomic.Int32
)

// busyAfterJob is how long a worker keeps rejecting Ctrl-Z after a job exits. The worker still holds a claim
// on an item while it records the result and starts the next job.
const busyAfterJob = time.Second

// suspension is the state of the SIGTSTP handler for parallel jobs.
var suspension struct {
	sync.Mutex // held while this program suspends itself, so that no job starts meanwhile

	handled   bool
	busyUntil time.Time
	onMessage func(string)
}

// preventSuspension keeps Ctrl-Z from suspending this program until allow is called.
func (r *run) preventSuspension() (allow func()) {
	suspension.Lock()
	defer suspension.Unlock()
	leasedJobs.Add(1)
	suspension.onMessage = r.OnMessage

	mayHandle := r.JobControl || r.SuspendSignals != nil // a caller that sets neither field may handle SIGTSTP itself
	if r.IgnoreSignals && mayHandle && !suspension.handled && !isIgnored(syscall.SIGTSTP) {
		suspension.handled = true
		received := make(chan os.Signal, 1)
		signal.Notify(received, syscall.SIGTSTP)
		// The goroutine lasts as long as the program, because Go cannot restore the signal's default action.
		go func(jobControl bool) {
			for range received {
				handleSuspend(jobControl)
			}
		}(r.JobControl)
	}

	return func() {
		suspension.Lock()
		defer suspension.Unlock()
		suspension.busyUntil = time.Now().Add(busyAfterJob)
		leasedJobs.Add(-1)
	}
}

// handleSuspend refuses SIGTSTP while there is work. Otherwise it suspends this program, if jobControl is set.
func handleSuspend(jobControl bool) {
	if forwardingRuns.Load() > 0 {
		return
	}

	suspension.Lock()
	busy, onMessage := leasedJobs.Load() > 0 || time.Now().Before(suspension.busyUntil), suspension.onMessage
	if !busy && jobControl {
		stopSelf()
	}
	suspension.Unlock()

	if busy {
		if continuePipeline(); onMessage != nil {
			onMessage(suspendRejectedMessage)
		}
	}
}
