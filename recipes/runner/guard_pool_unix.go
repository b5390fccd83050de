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

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// idleTime is how long a guard without a session waits for another job.
const idleTime = time.Second

// guardPool has the guards of one session, or those of jobs without a session. Each guard of a session
// can close it, so idle ones stay until the session ends.
type guardPool struct {
	conn  *ops.Conn                   // or nil
	files func() ([2]*os.File, error) // stdout and stderr of its guards
	spare atomic.Pointer[spareGuard]  // becomes its first guard

	// Jobs that run side by side get slots of one guard. These are protected by choosing.
	choosing    sync.Mutex
	shared      *guardProcess
	hasNoSlots  bool      // each job needs a guard of its own
	noRoomUntil time.Time // the limit of processes is too low for any guard

	// These are protected by pools.mu.
	idle     []*guardProcess
	busy     int
	ended    bool // the session
	orphaned int  // jobs whose guard was killed
}

var pools = struct {
	mu  sync.Mutex
	all map[*ops.Conn]*guardPool
}{all: map[*ops.Conn]*guardPool{}}

// Guard starts a guard for a session before there is a command: if this program is killed while it waits, the
// guard closes the session at once. It ends with the session.
func Guard(c *ops.Conn) error {
	pools.mu.Lock()
	p := pools.all[c]
	guarded := p != nil && p.busy > 0
	pools.mu.Unlock()
	if guarded {
		return nil
	}
	p, g, err := borrowGuard(c, false)
	if err == nil {
		p.giveBack(g)
	}
	return err
}

// borrowGuard returns a guard without a job. The caller passes it to giveBack or discard.
func borrowGuard(c *ops.Conn, parallel bool) (p *guardPool, g *guardProcess, err error) {
	pools.mu.Lock()
	p, known := pools.all[c]
	if !known {
		p = newGuardPool(c)
		pools.all[c] = p
	}
	p.busy++
	parallel = parallel || p.busy > 1
	pools.mu.Unlock()
	if !known && c != nil {
		c.AtEnd(p.endWithSession)
	}
	if g, err = p.choose(parallel); err != nil {
		p.giveBack(nil)
	}
	return p, g, err
}

// choose returns an idle guard or slot, or a new one. The first job that may run beside others makes a guard shared.
func (p *guardPool) choose(parallel bool) (g *guardProcess, err error) {
	p.choosing.Lock()
	defer p.choosing.Unlock()
	if time.Now().Before(p.noRoomUntil) {
		return nil, syscall.EAGAIN
	}
	if p.shared != nil && !p.shared.lives() {
		p.stopShared()
	}
	if n := p.processesNeeded(parallel); n > 0 && !hasRoomFor(n+spareThreads) {
		return nil, syscall.EAGAIN
	}
	sharing := watchdog.CanShare && p.conn != nil && !p.hasNoSlots
	if g = p.takeUsable(); g == nil && sharing && p.shared != nil && p.shared.canTakeJob() {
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

// spareThreads stay free below the limit of processes, because Go ends a program that cannot start a thread.
const spareThreads = 2

// processesNeeded returns how many further processes and threads choose would start or ask for.
func (p *guardPool) processesNeeded(parallel bool) (n int) {
	const (
		ofGuard   = 8 // on a busy machine; otherwise 6
		ofSharing = 2
		ofSlot    = 2 // a keeper and a command
	)
	switch idle := p.hasIdle(); {
	case p.shared != nil && idle:
		return 0
	case p.shared != nil:
		return ofSlot
	case !idle && p.spare.Load() == nil:
		n = ofGuard
	}
	if parallel {
		n += ofSharing + ofSlot
	}
	return n
}

func (p *guardPool) stopShared() {
	if p.shared != nil {
		p.shared.stop()
		p.shared = nil
	}
}

// giveBackUnfit ends the loan of a guard that could not try to start a job. After a slot, further jobs get none.
func (p *guardPool) giveBackUnfit(g *guardProcess) {
	if g.isSlot {
		p.choosing.Lock()
		p.hasNoSlots = true
		p.choosing.Unlock()
		g.stop()
		g = nil
	}
	p.giveBack(g)
}

// giveUpGuards stops the guards of a session without jobs, and starts none for a while: their threads take the
// place that one job needs.
func giveUpGuards(c *ops.Conn) {
	pools.mu.Lock()
	p := pools.all[c]
	pools.mu.Unlock()
	if p == nil {
		return
	}
	p.choosing.Lock()
	defer p.choosing.Unlock()
	pools.mu.Lock()
	idle, unused := p.idle, p.busy == 0
	p.idle = nil
	pools.mu.Unlock()
	if stopAll(idle); unused {
		p.stopShared()
	}
	if time.Now().After(p.noRoomUntil) {
		p.noRoomUntil = time.Now().Add(time.Minute)
	}
}

func newGuardPool(c *ops.Conn) *guardPool {
	if c == nil {
		return &guardPool{files: sync.OnceValues(openNull)}
	}
	p := &guardPool{conn: c, files: sync.OnceValues(openSessionPipe)}
	if prepared := spare.Swap(nil); prepared != nil {
		p.files = prepared.files
		p.spare.Store(prepared)
	}
	return p
}

// takeUsable returns an idle guard that can take a job, or nil.
func (p *guardPool) takeUsable() *guardProcess {
	for {
		g := p.takeIdle()
		if g == nil || g.canTakeJob() {
			return g
		}
		g.stop()
	}
}

func (p *guardPool) hasIdle() bool {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	return len(p.idle) > 0
}

func (p *guardPool) takeIdle() *guardProcess {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	g := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	if g.idleEnd != nil {
		g.idleEnd.Stop()
	}
	return g
}

func (p *guardPool) start() (*guardProcess, error) {
	files, err := p.files()
	if err != nil {
		return nil, err
	}
	var ticket []byte
	if p.conn != nil {
		if ticket, err = json.Marshal(p.conn.SessionHandle()); err != nil { //nolint:gosec // only the guard reads it
			return nil, err
		}
	}
	if prepared := p.spare.Swap(nil); prepared != nil {
		if g := prepared.guardFor(string(ticket)); g != nil {
			return g, nil
		}
	}
	return startGuard(string(ticket), files)
}

func openNull() ([2]*os.File, error) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	return [2]*os.File{null, null}, err
}

// openSessionPipe returns the pipe by which the guards of a session agree which of them closes it, and when.
func openSessionPipe() ([2]*os.File, error) {
	over, live, err := os.Pipe()
	if err == nil {
		_, err = live.Write([]byte{0})
	}
	return [2]*os.File{live, over}, err
}

// giveBack ends a loan. g, unless it is nil, waits for the next job.
func (p *guardPool) giveBack(g *guardProcess) {
	p.update(func() {
		p.busy--
		if g == nil {
			return
		}
		p.idle = append(p.idle, g)
		if p.conn == nil {
			g.idleEnd = time.AfterFunc(idleTime, func() { p.stopIfIdle(g) })
		}
	})
}

// discard stops a guard that has ended or still has children. The session keeps a guard.
func (p *guardPool) discard(g *guardProcess) {
	g.stop()
	p.replaceGuard()
}

// replaceGuard ends the loan of a guard that is stopped.
func (p *guardPool) replaceGuard() {
	p.giveBack(nil)
	if p.conn != nil && p.conn.Err() == nil {
		_ = Guard(p.conn) // the next job reports a failure
	}
}

// addOrphaned counts the jobs whose guard was killed. While there is one, the pipe lacks its byte, so that
// no other guard closes the session if this program is killed too. The caller has a loan.
func (p *guardPool) addOrphaned(n int) {
	pools.mu.Lock()
	defer pools.mu.Unlock()
	before := p.orphaned
	p.orphaned += n
	switch files, _ := p.files(); {
	case p.conn == nil:
	case before == 0:
		_, _ = files[1].Read(make([]byte, 1)) // guards read it only after this program's death
	case p.orphaned == 0:
		_, _ = files[0].Write([]byte{0}) // without it, the session expires
	}
}

func (p *guardPool) stopIfIdle(g *guardProcess) {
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

func (p *guardPool) endWithSession() { p.update(func() { p.ended = true }) }

// update changes the pool, and then frees what an ended session no longer needs.
func (p *guardPool) update(change func()) {
	pools.mu.Lock()
	change()
	var needless []*guardProcess
	if p.ended {
		needless, p.idle = p.idle, nil
	}
	last := p.ended && p.busy == 0 && pools.all[p.conn] == p
	if last {
		delete(pools.all, p.conn)
	}
	pools.mu.Unlock()
	stopAll(needless)
	if last {
		p.choosing.Lock()
		p.stopShared()
		p.choosing.Unlock()
		closeFiles(p.files)
	}
}

func closeFiles(opened func() ([2]*os.File, error)) {
	files, _ := opened()
	for _, f := range files {
		_ = f.Close()
	}
}
