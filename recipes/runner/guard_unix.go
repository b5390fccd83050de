//go:build unix

package runner

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/reexec"
	"github.com/zooctl/zooctl/recipes/internal/dormant"
)

// guard is the process that ends commands and their session if this program cannot. All commands of
// a session share it.
type guard struct {
	start func() error // once
	proc  *exec.Cmd
	pipe  *os.File // for orders; closed when this program ends

	alarm  *os.File // closing it wakes a dormant guard
	orders atomic.Int64

	users int // running commands, plus one for the session; protected by guards.mu
}

var guards struct {
	mu  sync.Mutex
	all map[*ops.Conn]*guard
}

// hire returns the guard of a session and adds a user.
func hire(c *ops.Conn) (*guard, error) {
	guards.mu.Lock()
	g := guards.all[c]
	if g == nil {
		g = &guard{users: 1}
		g.start = sync.OnceValue(func() error { return g.begin(c) })
		if guards.all == nil {
			guards.all = make(map[*ops.Conn]*guard)
		}
		guards.all[c] = g
	}
	g.users++
	guards.mu.Unlock()
	if err := g.start(); err != nil {
		g.leave(c)
		return nil, err
	}
	return g, nil
}

// Guard starts the guard of a session before there is a command: if this program is killed while it waits, the
// guard closes the session at once. It ends with the session.
func Guard(c *ops.Conn) error {
	g, err := hire(c)
	if err == nil {
		g.leave(c)
	}
	return err
}

// begin starts the process. It runs until the session has ended and there is no command.
func (g *guard) begin(c *ops.Conn) error {
	defer c.AtEnd(func() { g.leave(c) })
	cmd, err := reexec.Command(guardRole, fmt.Sprintf("guard of %d", os.Getpid()), []string{dormant.Setting, "GOMAXPROCS=1"})
	if err != nil {
		return err
	}
	bell, alarm, err := os.Pipe()
	if err != nil {
		return err
	}
	defer bell.Close() // the guard inherits it
	cmd.ExtraFiles, g.alarm = []*os.File{bell}, alarm
	theirs, ours, err := os.Pipe()
	if err != nil {
		_ = alarm.Close()
		return err
	}
	cmd.Stdin = theirs
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	g.pipe = ours
	ticket := c.Ticket()
	if err = g.order(order{Ticket: &ticket, Owner: os.Getpid()}); err == nil { // the guard finds it in the pipe even if this program is killed now
		err = cmd.Start()
	}
	_ = theirs.Close() // the guard has inherited it
	if err != nil {
		_ = ours.Close()
		_ = alarm.Close()
		return err
	}
	g.proc = cmd
	return nil
}

// leave kills the guard when no command needs it any more.
func (g *guard) leave(c *ops.Conn) {
	guards.mu.Lock()
	g.users--
	last := g.users == 0
	if last {
		delete(guards.all, c)
	}
	guards.mu.Unlock()
	if !last || g.proc == nil {
		return
	}
	_ = g.proc.Process.Kill() // it may have ended by itself
	_ = g.proc.Wait()
	_ = g.pipe.Close()
	_ = g.alarm.Close()
}

// order is a message to a guard, a line of JSON.
type order struct {
	Ticket *ops.Ticket `json:",omitempty"` // the session to close at the end; only in the first order
	Owner  int         `json:",omitempty"` // the process that sends the orders; only in the first order

	Mark  string        `json:",omitempty"` // of the command to which the other fields apply
	Group int           `json:",omitempty"` // its process group, once it is known
	Began time.Duration `json:",omitempty"` // just before its start, by ops.Awake
	Grace time.Duration `json:",omitempty"` // between SIGTERM and SIGKILL
	Term  time.Duration `json:",omitempty"` // time of SIGTERM unless another order comes, by ops.Awake
	Kill  time.Duration `json:",omitempty"` // time of SIGKILL
	Told  bool          `json:",omitempty"` // the command has got SIGTERM
	Gone  bool          `json:",omitempty"` // the command has ended
}

// orderTimeout limits the wait for a guard that does not read. The pipe has room for hundreds of orders.
const orderTimeout = 100 * time.Millisecond

// dormantOrders is the number of orders that may wait for a dormant guard. They fit into the smallest pipe.
const dormantOrders = 8

func (g *guard) order(o order) error {
	soon := o.Kill > 0 && min(o.Term, o.Kill)-ops.Awake() < 2*dormant.Seconds*time.Second
	if g.orders.Add(1) == dormantOrders || soon {
		_ = g.alarm.Close() // it may be closed already
	}
	line, err := json.Marshal(o)
	if err != nil {
		return err
	}
	_ = g.pipe.SetWriteDeadline(time.Now().Add(orderTimeout))
	_, err = g.pipe.Write(append(line, '\n'))
	return err
}

// session is a lease that belongs to a session, and so has a guard.
type session interface {
	Lease
	// Conn is the session whose end ends the lease.
	Conn() *ops.Conn
	// Grace is how long before Deadline the channel of Lost is closed. SetGrace changes it; it
	// is shorter for a short session timeout.
	Grace() time.Duration
	SetGrace(time.Duration)
}

var unguarded sync.Once // for the message about a missing guard

// hire gets a guard for the command before that starts.
func (r *run) hire() {
	if r.session == nil || r.NoGuard {
		return
	}
	var err error
	if r.guard, err = hire(r.session.Conn()); err != nil {
		unguarded.Do(func() {
			r.tell("no guard: if this program is killed, waiters must wait until its session expires: %v", err)
		})
		return
	}
	r.inform()
}

// dismiss tells the guard that the command has ended.
func (r *run) dismiss() {
	if r.guard != nil {
		_ = r.guard.order(order{Mark: r.mark, Gone: true}) // an error means that the guard has ended
		r.guard.leave(r.session.Conn())
	}
}

// safetyMargin is the time by which this program acts before the guard.
const safetyMargin = 250 * time.Millisecond

// inform tells the guard when the command must end.
func (r *run) inform() {
	if r.guard == nil {
		return
	}
	now := ops.Awake()
	o := order{Mark: r.mark, Group: r.group, Began: r.began, Grace: r.Grace, Told: r.stage >= ending}
	if last := r.last(); !last.IsZero() {
		left := time.Until(last)
		o.Kill = now + left
		o.Term = min(o.Kill, o.Kill-r.session.Grace()+safetyMargin)
		r.refresh = time.Now().Add(max((o.Term-now)/4, maxPoll))
		if o.Told {
			r.refresh = time.Now().Add(max(left/8, maxPoll))
		}
	}
	if at := now + time.Until(r.killAt); r.stage >= ending && (o.Kill == 0 || at < o.Kill) {
		o.Kill = at
	}
	if err := r.guard.order(o); err != nil && !r.guardless {
		r.guardless = true
		r.tell("the guard has ended: if this program is killed, waiters must wait until its session expires: %v", err)
	}
	r.told = o
}

// guardActed reports whether the guard has ended the command because this program was stopped for
// too long.
func (r *run) guardActed() bool {
	return r.guard != nil && r.told.Term > 0 && !r.told.Told && ops.Awake() >= r.told.Term
}
