package subprocess

import (
	"context"
	"sync"
	"time"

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
func (d *OfflineExit) Watch(ctx context.Context, conn *ops.Conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conn = conn
	go d.closeIfUnreachable(ctx, conn) // runs until the session ends
}

func (d *OfflineExit) closeIfUnreachable(ctx context.Context, conn *ops.Conn) {
	select {
	case <-ctx.Done():
	case <-d.exitRequested:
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
			if !conn.Connected() && !d.needsSession() {
				_ = conn.Close() // the servers will expire the session
			}
		}
	}
}

func (d *OfflineExit) needsSession() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.runningJobs > 0 || (d.outageEnded != nil && !isClosed(d.outageEnded))
}

// OnJobStart records that a job is running, and returns the function to call when the job exits. It is meant
// as the OnStart callback of a runner.Command.
func (d *OfflineExit) OnJobStart() (onEnd func(interrupted bool, err error)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runningJobs++
	return d.onJobExit
}

func (d *OfflineExit) onJobExit(interrupted bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.runningJobs--
	switch {
	case interrupted:
		d.Begin()
	case err == nil && d.conn != nil:
		if changed := d.conn.Changed(); !d.conn.Connected() {
			d.outageEnded = changed
		}
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
