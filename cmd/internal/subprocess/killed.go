package subprocess

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops/reexec"
)

// unitStopDelay is the time allowed for a sender such as systemd to signal all processes of a unit.
const unitStopDelay = 200 * time.Millisecond

// UntilKilled returns a context that is cancelled when a signal is sent to this background process alone.
// That is how a script gives up a resource that has no release command. If all the script's processes are
// signalled, as when systemd stops a unit, the resource is kept for the script's cleanup. An idle second
// process, the signal sentinel, distinguishes the two cases.
func UntilKilled(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancel(parent)
	received := make(chan os.Signal, 1)
	signal.Notify(received, terminationSignals()...)
	wasSignalled := startSentinel()
	var listening sync.WaitGroup
	listening.Go(func() { // returns at the latest when ctx is cancelled
		select {
		case <-received:
			await.Pause(ctx, unitStopDelay)
		case <-ctx.Done():
		}
		if !wasSignalled() {
			cancel()
		}
	})
	return ctx, func() {
		cancel()
		listening.Wait()
		signal.Stop(received)
	}
}

// startSentinel tries to start an idle shell that exits with this process. finish stops the shell and reports
// whether a signal had killed it first.
func startSentinel() (finish func() (signalled bool)) {
	none := func() bool { return false }
	// Give the sentinel a holder's environment and its own Unix session, so that an outer zooctl does not
	// count it as part of its job.
	holder, err := reexec.Command(HolderRole, programName, os.Environ())
	if err != nil {
		return none
	}
	w := exec.Command("/bin/sh", "-c", `trap 'exit 131' QUIT; TMOUT=; read witness; exit 0`) // not advice: a shell runs it
	w.Env, w.Dir = holder.Env, "/"
	inNewSession(w)
	input, err := w.StdinPipe()
	if err != nil || w.Start() != nil {
		return none
	}
	return func() bool {
		_ = input.Close() // nothing was written
		return w.Wait() != nil
	}
}
