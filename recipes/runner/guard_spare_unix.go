//go:build unix

package runner

import (
	"os"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// spareGuard is a guard that was started for a session which is not open yet.
type spareGuard struct {
	files   func() ([2]*os.File, error)
	started func() (*guardProcess, error) // waits for the start
}

var spare atomic.Pointer[spareGuard]

// PrepareGuard starts the guard of the next session that needs one. A guard takes longer to start than a nearby
// server takes to grant a lock, so call it before the session is opened. stop ends the guard unless a session has it.
func PrepareGuard() (stop func()) {
	s := &spareGuard{files: sync.OnceValues(openSessionPipe)}
	s.started = sync.OnceValues(func() (*guardProcess, error) {
		files, err := s.files()
		if err != nil {
			return nil, err
		}
		return startGuard("", files)
	})
	if !spare.CompareAndSwap(nil, s) {
		return func() {}
	}
	go s.started() //nolint:errcheck // its session or stop waits for it
	return func() {
		if !spare.CompareAndSwap(s, nil) {
			return
		}
		if g, err := s.started(); err == nil {
			g.stop()
		}
		closeFiles(s.files)
	}
}

// guardFor returns the guard with the ticket of a session, or nil if it has not started or has ended.
func (s *spareGuard) guardFor(ticket string) *guardProcess {
	g, err := s.started()
	if err != nil {
		return nil
	}
	if !g.canTakeJob() || g.send(watchdog.Request{Kind: watchdog.KeepTicket, Ticket: ticket}) != nil {
		g.stop()
		return nil
	}
	return g
}
