//go:build unix

package runner

import (
	"os"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// spareWatchdog is a watchdog that [PrepareGuard] started before its ZooKeeper session was opened.
type spareWatchdog struct {
	files func() ([2]*os.File, error)

	// startOnce starts the watchdog on the first call, and returns the same result afterwards.
	startOnce func() (*watchdogProcess, error)
}

// unclaimedSpare holds the watchdog from PrepareGuard until a session takes it.
var unclaimedSpare atomic.Pointer[spareWatchdog]

// PrepareGuard starts a watchdog in advance for the next session that needs one. A watchdog takes longer to
// start than a nearby server takes to grant a lock, so call PrepareGuard before opening the session. stop
// terminates the watchdog unless a session has claimed it.
func PrepareGuard() (stop func()) {
	s := &spareWatchdog{files: sync.OnceValues(openSessionPipe)}
	s.startOnce = sync.OnceValues(func() (*watchdogProcess, error) {
		files, err := s.files()
		if err != nil {
			return nil, err
		}
		return startWatchdog("", files)
	})
	if !unclaimedSpare.CompareAndSwap(nil, s) {
		return func() {}
	}

	// With a normal process limit, this can wait until Guard, where it overlaps with the watchdog's startup.
	if hasLowProcessLimit() {
		ownprocess.ReserveThreads()
	}

	// Start the watchdog synchronously. With GOMAXPROCS=1, a goroutine would not run until the caller blocks.
	_, _ = s.startOnce() // claim and stop handle a failure

	return func() {
		if !unclaimedSpare.CompareAndSwap(s, nil) {
			return
		}
		if g, err := s.startOnce(); err == nil {
			g.stop()
		}
		closeFiles(s.files)
	}
}

// claim sends the session handle to the watchdog and returns the watchdog. It returns nil if the watchdog
// failed to start or is no longer usable.
func (s *spareWatchdog) claim(handle string) *watchdogProcess {
	g, err := s.startOnce()
	if err != nil {
		return nil
	}
	if !g.canTakeJob() || g.send(watchdog.Request{Kind: watchdog.SetSessionHandle, SessionHandle: handle}) != nil {
		g.stop()
		return nil
	}
	return g
}
