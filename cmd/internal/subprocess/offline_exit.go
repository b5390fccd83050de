package subprocess

import (
	"context"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
)

// offlineExitDelay is how long an exiting command waits for a server. Most leader elections take less time.
const offlineExitDelay = 2 * time.Second

// OfflineExit lets an interrupted command exit when no server is reachable. It closes the session locally so
// that cleanup does not wait for a server; the ephemeral znodes disappear when the session expires. It keeps
// the session while a job runs and needs its lease, or while a job's result has yet to reach a server.
type OfflineExit struct {
	// Begin signals that the command should exit. It is also called when a signal interrupts a job.
	Begin         func()
	exitRequested chan struct{}

	mu          sync.Mutex
	conn        *ops.Conn
	runningJobs int
	outageEnded <-chan struct{} // set if a job finished during an outage; closed when the connection state changes
}

// NewOfflineExit returns an OfflineExit for one command invocation.
func NewOfflineExit() *OfflineExit {
	begun := make(chan struct{})
	return &OfflineExit{Begin: sync.OnceFunc(func() { close(begun) }), exitRequested: begun}
}

// Watch starts monitoring the command's new session. Cancelling ctx has the same effect as Begin.
func (e *OfflineExit) Watch(ctx context.Context, conn *ops.Conn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.conn = conn
	go e.closeIfUnreachable(ctx, conn) // runs until the session ends
}

func (e *OfflineExit) closeIfUnreachable(ctx context.Context, conn *ops.Conn) {
	select {
	case <-ctx.Done():
	case <-e.exitRequested:
	case <-conn.Lost():
		return
	}

	ticker := time.NewTicker(offlineExitDelay)
	defer ticker.Stop()
	for {
		select {
		case <-conn.Lost():
			return
		case <-ticker.C:
			if !conn.Connected() && !e.needsSession() {
				_ = conn.Close() // the servers will expire the session
			}
		}
	}
}

func (e *OfflineExit) needsSession() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.runningJobs > 0 || (e.outageEnded != nil && !await.IsClosed(e.outageEnded))
}

// OnJobStart records that a job is running, and returns the function to call when the job exits. It is meant
// as the OnStart callback of a runner.Command.
func (e *OfflineExit) OnJobStart() (onEnd func(interrupted bool, err error)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.runningJobs++
	return e.onJobExit
}

func (e *OfflineExit) onJobExit(interrupted bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.runningJobs--
	switch {
	case interrupted:
		e.Begin()
	case err == nil && e.conn != nil:
		if changed := e.conn.Changed(); !e.conn.Connected() {
			e.outageEnded = changed
		}
	}
}
