//go:build unix

package runner

import (
	"encoding/json"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// idleTimeout is how long a watchdog without a session is kept for another job.
const idleTimeout = time.Second

// watchdogPool holds the watchdogs of one ZooKeeper session, or of all jobs without a session. Idle watchdogs
// of a session are kept until it ends, because they close the session if this program is killed.
type watchdogPool struct {
	conn  *ops.Conn                     // nil for jobs without a session
	files func() ([2]*os.File, error)   // returns the watchdogs' stdout and stderr
	spare atomic.Pointer[spareWatchdog] // prestarted; becomes the first watchdog

	// Parallel jobs share one watchdog, in which each job has a slot: its own socket and subreaper process.
	// These fields are protected by selectMu.
	selectMu      sync.Mutex
	shared        *watchdogProcess
	slotsDisabled bool      // sharing failed, so each job needs its own watchdog
	disabledUntil time.Time // until then, the process limit is assumed too low for a watchdog

	// The following fields are protected by pools.mu.
	idle         []*watchdogProcess
	exiting      []*watchdogProcess // killed by DismissGuard and not yet reaped
	borrowed     int
	sessionEnded bool // the session has ended
	orphaned     int  // number of jobs whose watchdog was killed
}

var pools = struct {
	mu  sync.Mutex
	all map[*ops.Conn]*watchdogPool
}{all: map[*ops.Conn]*watchdogPool{}}

// Guard starts a watchdog for a session before any command runs. If this program is killed while it waits for
// a lock, the watchdog closes the session at once. The watchdog is stopped when the session ends.
func Guard(c *ops.Conn) error {
	if session.SimulatedJob != nil {
		return nil
	}

	ownprocess.ReserveThreads() // do this first, because the watchdog may use up the process limit
	pools.mu.Lock()
	p := pools.all[c]
	guarded := p != nil && p.borrowed > 0
	pools.mu.Unlock()
	if guarded {
		return nil
	}

	p, g, err := borrowWatchdog(c, false)
	if err == nil {
		p.release(g)
	}
	return err
}

// DismissGuard kills a session's idle watchdog without waiting for it, so that it exits while the caller
// closes the session. Call it only when the session holds no more locks.
func DismissGuard(c *ops.Conn) {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	if p := pools.all[c]; p != nil && p.borrowed == 0 {
		killAll(p.idle)
		p.idle, p.exiting = nil, append(p.exiting, p.idle...)
	}
}

// borrowWatchdog returns an idle watchdog. The caller must pass it to release or discard.
func borrowWatchdog(c *ops.Conn, parallel bool) (p *watchdogPool, g *watchdogProcess, err error) {
	pools.mu.Lock()
	p, known := pools.all[c]
	if !known {
		p = newWatchdogPool(c)
		pools.all[c] = p
	}
	p.borrowed++
	parallel = parallel || p.borrowed > 1
	pools.mu.Unlock()

	if !known && c != nil {
		c.AtEnd(p.onSessionEnd)
	}

	if g, err = p.selectWatchdog(parallel); err != nil {
		p.release(nil)
	}
	return p, g, err
}

// selectWatchdog returns an idle watchdog or slot, creating one if necessary. The first parallel job turns its
// watchdog into the shared watchdog.
func (p *watchdogPool) selectWatchdog(parallel bool) (g *watchdogProcess, err error) {
	p.selectMu.Lock()
	defer p.selectMu.Unlock()
	if time.Now().Before(p.disabledUntil) {
		return nil, syscall.EAGAIN
	}

	if p.shared != nil && !p.shared.isAlive() {
		p.stopShared()
	}
	if n := p.threadsNeeded(parallel); n > 0 && !hasRoomForThreads(n) {
		return nil, syscall.EAGAIN
	}

	sharing := watchdog.SupportsParallelJobs && p.conn != nil && !p.slotsDisabled
	g = p.takeUsable()
	if g == nil && sharing && p.shared != nil && p.shared.canTakeJob() {
		return p.shared.addSlot()
	}

	if g == nil {
		g, err = p.start()
	}
	if err != nil || !sharing || !parallel || p.shared != nil || g.isSlot {
		return g, err
	}

	p.shared = g
	return g.addSlot()
}

// threadsNeeded estimates how many additional threads and processes the next job needs.
func (p *watchdogPool) threadsNeeded(parallel bool) (n int) {
	const (
		perWatchdog = 8 // including its reserved threads
		perSlot     = 2 // the subreaper and the command
	)

	pools.mu.Lock()
	idle, onlyJob := len(p.idle) > 0, p.borrowed <= 1
	pools.mu.Unlock()

	switch {
	case p.shared != nil && idle && onlyJob:
		return 0 // skip the check, because rejecting the only job would disable the watchdog
	case p.shared != nil && idle:
		return 1 // the command
	case p.shared != nil && !p.slotsDisabled && p.shared.canTakeJob():
		return perSlot
	case !idle && p.spare.Load() == nil:
		n = perWatchdog
	}

	if parallel {
		n += perSlot
	}
	return n
}

func (p *watchdogPool) stopShared() {
	if p.shared != nil {
		p.shared.stop()
		p.shared = nil
	}
}

// releaseExhausted undoes borrowWatchdog for a watchdog that lacked the resources to start a job. If g is a
// slot, it is closed and the pool creates no more slots.
func (p *watchdogPool) releaseExhausted(g *watchdogProcess) {
	if g.isSlot {
		p.selectMu.Lock()
		p.slotsDisabled = true
		p.selectMu.Unlock()
		g.stop()
		g = nil
	}
	p.release(g)
}

// disableWatchdogs stops a session's idle watchdogs and starts no new ones for a minute. At the process
// limit, their threads would leave no room for even one job.
func disableWatchdogs(c *ops.Conn) {
	pools.mu.Lock()
	p := pools.all[c]
	pools.mu.Unlock()
	if p == nil {
		return
	}

	p.selectMu.Lock()
	defer p.selectMu.Unlock()
	pools.mu.Lock()
	idle, unused := p.idle, p.borrowed == 0
	p.idle = nil
	pools.mu.Unlock()
	if stopAll(idle); unused {
		p.stopShared()
	}

	if time.Now().After(p.disabledUntil) {
		p.disabledUntil = time.Now().Add(time.Minute)
	}
}

func newWatchdogPool(c *ops.Conn) *watchdogPool {
	if c == nil {
		return &watchdogPool{files: sync.OnceValues(openNull)}
	}
	p := &watchdogPool{conn: c, files: sync.OnceValues(openSessionPipe)}
	if prepared := unclaimedSpare.Swap(nil); prepared != nil {
		p.files = prepared.files
		p.spare.Store(prepared)
	}
	return p
}

// takeUsable returns an idle watchdog that can run a job, or nil.
func (p *watchdogPool) takeUsable() *watchdogProcess {
	for {
		g := p.takeIdle()
		if g == nil || g.canTakeJob() {
			return g
		}
		g.stop()
	}
}

func (p *watchdogPool) hasIdle() bool {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	return len(p.idle) > 0
}

func (p *watchdogPool) takeIdle() *watchdogProcess {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	g := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	if g.idleTimer != nil {
		g.idleTimer.Stop()
	}
	return g
}

func (p *watchdogPool) start() (*watchdogProcess, error) {
	files, err := p.files()
	if err != nil {
		return nil, err
	}

	var handle []byte
	if p.conn != nil {
		if handle, err = json.Marshal(p.conn.SessionHandle()); err != nil { //nolint:gosec // only the watchdog reads it
			return nil, err
		}
	}

	if prepared := p.spare.Swap(nil); prepared != nil {
		if g := prepared.claim(string(handle)); g != nil {
			return g, nil
		}
	}
	return startWatchdog(string(handle), files)
}

func openNull() ([2]*os.File, error) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	return [2]*os.File{null, null}, err
}

// openSessionPipe returns the write and read ends of a pipe that all watchdogs of a session inherit. The pipe
// holds a one-byte token. If this program dies, the watchdog that reads the token closes the session, once
// the others have closed the write end to signal that their jobs are over.
func openSessionPipe() ([2]*os.File, error) {
	over, live, err := os.Pipe()
	if err == nil {
		_, err = live.Write([]byte{0})
	}
	return [2]*os.File{live, over}, err
}

// release undoes borrowWatchdog. If g is not nil, it is kept for the next job.
func (p *watchdogPool) release(g *watchdogProcess) {
	p.update(func() {
		p.borrowed--
		if g == nil {
			return
		}
		p.idle = append(p.idle, g)
		if p.conn == nil {
			g.idleTimer = time.AfterFunc(idleTimeout, func() { p.stopIfIdle(g) })
		}
	})
}

// discard stops and replaces a borrowed watchdog that has exited or still has children.
func (p *watchdogPool) discard(g *watchdogProcess) {
	g.stop()
	p.replaceWatchdog()
}

// replaceWatchdog accounts for a borrowed watchdog that was stopped, and makes sure that a live session still
// has a watchdog.
func (p *watchdogPool) replaceWatchdog() {
	p.release(nil)
	if p.conn != nil && p.conn.Err() == nil {
		_ = Guard(p.conn) // if this fails, the next job tries again and reports the error
	}
}

// addOrphaned adjusts the number of jobs whose watchdog was killed. While there are any, the token is removed
// from the session pipe. Otherwise, if this program were killed too, another watchdog would close the session
// while those jobs still run. The caller must have borrowed a watchdog.
func (p *watchdogPool) addOrphaned(n int) {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	before := p.orphaned
	p.orphaned += n
	switch files, _ := p.files(); {
	case p.conn == nil:
	case before == 0:
		_, _ = files[1].Read(make([]byte, 1)) // does not block: watchdogs take the token only after this program dies
	case p.orphaned == 0:
		_, _ = files[0].Write([]byte{0}) // on failure, the session is left to expire
	}
}

func (p *watchdogPool) stopIfIdle(g *watchdogProcess) {
	pools.mu.Lock()
	i := slices.Index(p.idle, g)
	if i >= 0 {
		p.idle = slices.Delete(p.idle, i, i+1)
	}
	pools.mu.Unlock()
	if i >= 0 {
		g.stop()
	}
}

func (p *watchdogPool) onSessionEnd() { p.update(func() { p.sessionEnded = true }) }

// update calls change under the lock. If the session has ended, it then stops the unused watchdogs, and
// removes the pool once none is borrowed.
func (p *watchdogPool) update(change func()) {
	pools.mu.Lock()
	change()
	var toStop []*watchdogProcess
	if p.sessionEnded {
		toStop = append(p.idle, p.exiting...)
		p.idle = nil
		p.exiting = nil
	}
	last := p.sessionEnded && p.borrowed == 0 && pools.all[p.conn] == p
	if last {
		delete(pools.all, p.conn)
	}
	pools.mu.Unlock()

	stopAll(toStop)
	if last {
		p.selectMu.Lock()
		p.stopShared()
		p.selectMu.Unlock()
		closeFiles(p.files)
	}
}

func closeFiles(opened func() ([2]*os.File, error)) {
	files, _ := opened()
	for _, f := range files {
		_ = f.Close()
	}
}
