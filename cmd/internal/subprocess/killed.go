package subprocess

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/reexec"
	"github.com/zooctl/zooctl/internal/sys/sentinel"
)

// unitStopDelay is how long systemd may take to signal all the processes of a unit that it stops.
const unitStopDelay = 200 * time.Millisecond

// UntilKilled returns a context that is cancelled when a signal is sent to this background process alone.
// That is how a script gives up a resource that has no release command. If all the script's processes are
// signalled, as when systemd stops a unit, the resource is kept for the script's cleanup. An idle second
// process, the signal sentinel, distinguishes the two cases.
func UntilKilled(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancel(parent)
	received := make(chan os.Signal, 1)
	signal.Notify(received, terminationSignals()...)
	unit := startSentinel()

	var listening sync.WaitGroup
	listening.Go(func() { // returns at the latest when ctx is cancelled
		select {
		case <-received:
			await.Sleep(ctx, unitStopDelay)
		case <-ctx.Done():
		}
		if unit.Finish() == 0 {
			cancel()
		}
	})

	return ctx, func() {
		cancel()
		listening.Wait()
		signal.Stop(received)
	}
}

// startSentinel starts a signal sentinel, or returns nil if that fails. The sentinel has the environment of a
// holder (see [HolderRole]) and its own Unix session, so that an ancestor zooctl does not count it as part of
// its job.
func startSentinel() *sentinel.Sentinel {
	holder, err := reexec.Command(HolderRole, programName, os.Environ())
	if err != nil {
		return nil
	}
	s, _ := sentinel.Start(sentinel.Options{Group: sentinel.OwnSession, Env: holder.Env})
	return s
}
