package subprocess

import (
	"context"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// leaveTime is how long a line that only wants to leave waits for a server. Most elections are shorter.
const leaveTime = 2 * time.Second

// Departure lets a line that was told to end go without a server. It closes the line's session, so that no cleanup
// waits for one; the znodes go when the session expires. It never does so while a job runs, which needs its lease, or
// while the result of a job waits for a server.
type Departure struct {
	// Begin tells the line to end. So does a signal that has interrupted one of its jobs.
	Begin func()
	begun chan struct{}

	mu     sync.Mutex
	conn   *ops.Conn
	jobs   int
	outage <-chan struct{} // open during the outage in which a job has ended by itself
}

// NewDeparture returns the departure of a line.
func NewDeparture() *Departure {
	begun := make(chan struct{})
	return &Departure{Begin: sync.OnceFunc(func() { close(begun) }), begun: begun}
}

// Watch adds the next session of the line, whose context is ctx.
func (d *Departure) Watch(ctx context.Context, conn *ops.Conn) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conn = conn
	go d.closeIfUnreachable(ctx, conn) // ends with the session
}

func (d *Departure) closeIfUnreachable(ctx context.Context, conn *ops.Conn) {
	select {
	case <-ctx.Done():
	case <-d.begun:
	case <-conn.Lost():
		return
	}
	every := time.NewTicker(leaveTime)
	defer every.Stop()
	for {
		select {
		case <-conn.Lost():
			return
		case <-every.C:
			if !conn.Connected() && !d.needsSession() {
				_ = conn.Close() // it expires
			}
		}
	}
}

func (d *Departure) needsSession() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.jobs > 0 || (d.outage != nil && !isClosed(d.outage))
}

// JobStarts is the OnStart of the line's commands.
func (d *Departure) JobStarts() (onEnd func(interrupted bool, err error)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.jobs++
	return d.jobHasEnded
}

func (d *Departure) jobHasEnded(interrupted bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.jobs--
	switch {
	case interrupted:
		d.Begin()
	case err == nil && d.conn != nil:
		if changed := d.conn.Changed(); !d.conn.Connected() {
			d.outage = changed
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
