//go:build unix

package runner

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// There is no event for the end of a process group, so Run polls it.
const (
	minPoll  = 200 * time.Microsecond
	maxPoll  = 20 * time.Millisecond
	slowPoll = 250 * time.Millisecond // if a delay affects no waiter
)

const (
	// killMargin is how long before the deadline of a lease the group is killed:
	// SIGKILL takes effect when the kernel next runs each process.
	killMargin = 100 * time.Millisecond
	// leaveTime is how long processes may take to leave the group after the command has
	// ended: "setsid ./server &" is still in it when the shell exits.
	leaveTime = time.Second
)

// Supported reports whether Run can run commands on this system.
func Supported() bool { return true }

// Run runs c as long as the lease is held, and returns when its whole process group has ended. A nil
// lease is never lost.
//
// If the command was not started, the error is ErrNotFound, ErrCannotRun, ErrNoLease or a
// *SignalError. If ctx has ended the command, it is the cause of ctx. Otherwise it is nil, for every
// exit code of the command.
func Run(ctx context.Context, c Command, lease Lease) (Outcome, error) {
	path, err := c.find()
	if err != nil {
		return Outcome{}, err
	}
	c.Grace = cmp.Or(c.Grace, DefaultGrace)
	c.Leftovers = cmp.Or(c.Leftovers, DefaultLeftovers)
	r := &run{Command: c, lease: lease, mustEnd: theGroup}
	defer r.speaker.finish()
	if r.session, _ = lease.(session); r.session != nil {
		r.session.SetGrace(c.Grace)
	}
	if err := awaitMargin(ctx, lease); err != nil {
		return Outcome{}, err
	}
	stop := r.listen()
	defer stop()
	if err := r.mayStart(ctx); err != nil {
		return Outcome{}, err
	}
	release := adoptOrphans()
	defer release()
	r.Env, r.mark = marked(c.Env)
	r.began = ops.Awake()
	r.hire()
	defer r.dismiss()
	r.notify(EventAcquired, nil)
	r.tty = openTerminal()
	defer r.tty.close()
	err = r.start(path)
	defer func() { r.tty.takeBack(r.group) }()
	if err != nil {
		return Outcome{}, err
	}
	r.watch(ctx)
	r.pipes.finish()
	return r.outcome(), r.ended
}

// awaitMargin waits until a lease that can tell has the margin of a steady holder.
func awaitMargin(ctx context.Context, lease Lease) error {
	l, ok := lease.(interface{ Ready(context.Context) error })
	if !ok {
		return nil
	}
	err := l.Ready(ctx)
	if err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: %w", ErrNoLease, err)
}

// run is the state of a running command. Only the goroutine of Run uses it.
type run struct {
	Command
	speaker speaker
	lease   Lease
	session session // the lease, if it belongs to a session
	signals chan os.Signal
	tty     *terminal
	pipes   pipes

	family
	guard   *guard // or nil
	told    order  // last order to the guard
	refresh time.Time
	changes chan syscall.WaitStatus // of the first process; the last one is its end
	pause   time.Duration           // until the next poll of the group

	stage   stage
	leaveBy time.Time           // in stage leaving
	killAt  time.Time           // in stage ending
	status  *syscall.WaitStatus // of the first process, once it has ended
	mustEnd scope               // the processes that must end before Run returns
	termed  scope               // the processes that have got SIGTERM
	hungUp  time.Time           // when SIGHUP was last forwarded
	asked   map[syscall.Signal]bool

	lost      error // why the lease was lost
	ended     error // the cause of a context that ended the group
	suspended bool  // no quorum of the servers confirms the lease

	needsTerminal bool // the command is stopped until this program is in the foreground
	named         bool // the user was told which daemons there are
	guardless     bool // the user was told that the guard has ended
}

// stage is the progress of the end of a command. It never decreases.
type stage int

const (
	running stage = iota // the group has got no SIGTERM
	leaving              // the first process has ended by itself; others may leave the group until leaveBy
	ending               // the group has got SIGTERM, and gets SIGKILL at killAt
	killing              // the group gets SIGKILL until it is gone
)

// scope selects processes that a command has started.
type scope int

const (
	none     scope = iota
	theGroup       // the process group of the command
	all            // the group and daemons
)

// listen starts to handle the signals that Run passes on.
func (r *run) listen() (stop func()) {
	if r.Deaf {
		return func() {}
	}
	r.signals = make(chan os.Signal, 16)
	signal.Notify(r.signals, forwarded()...)
	restore := func() {}
	if r.Muffle != nil {
		restore = r.Muffle()
	}
	return func() {
		restore()
		signal.Stop(r.signals)
	}
}

// mayStart returns an error if the lease may end before the command could be ended, and if a signal
// or ctx has ended this program.
func (r *run) mayStart(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for waiting := true; waiting; {
		select {
		case s := <-r.signals:
			if n, ok := s.(syscall.Signal); ok && ends(n) {
				return &SignalError{n}
			}
		default:
			waiting = false
		}
	}
	if r.lease == nil {
		return nil
	}
	select {
	case <-r.lease.Lost():
		return fmt.Errorf("%w: %w", ErrNoLease, r.lease.Err())
	default:
	}
	if last := r.last(); !last.IsZero() && !time.Now().Before(last) {
		return fmt.Errorf("%w: %w", ErrNoLease, ErrUnconfirmed)
	}
	return nil
}

// watch returns when the command and all processes that must end with it have ended.
func (r *run) watch(ctx context.Context) {
	done := ctx.Done()
	var lost <-chan struct{}
	if r.lease != nil {
		lost = r.lease.Lost()
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for !r.gone() {
		timer.Reset(r.next())
		select {
		case status := <-r.changes:
			r.changed(status)
		case s := <-r.signals:
			if n, ok := s.(syscall.Signal); ok {
				r.forward(n)
			}
		case <-lost:
			lost = nil
			r.lose(r.lease.Err())
		case <-done:
			done = nil
			r.ended = context.Cause(ctx)
			r.end(r.Grace)
		case <-timer.C:
		}
		r.act()
	}
	select {
	case <-lost: // at the same time as the end of the command
		r.noteLoss(r.lease.Err())
	default:
	}
}

// gone reports whether no process is left that must end.
func (r *run) gone() bool {
	return r.status != nil && r.groupGone() && r.daemonsGone()
}

// groupGone reports whether the group has ended, after the end of its first process. It first reaps
// the dead processes of the group that are children of this program.
func (r *run) groupGone() bool {
	for {
		pid, err := syscall.Wait4(-r.group, nil, syscall.WNOHANG, nil)
		if err == syscall.EINTR || pid > 0 {
			continue
		}
		return syscall.Kill(-r.group, 0) == syscall.ESRCH
	}
}

// next returns the time until act must be called again.
func (r *run) next() time.Duration {
	wait := time.Hour
	until := func(t time.Time) {
		if !t.IsZero() {
			wait = min(wait, max(time.Until(t), 0))
		}
	}
	if r.stage < killing {
		wait = min(wait, r.nextCheck())
		until(r.last())
		until(r.killAt)
		until(r.refresh)
	}
	if r.needsTerminal || r.mayStick() {
		wait = min(wait, slowPoll)
	}
	if r.status != nil || r.stage == killing {
		longest := maxPoll
		if r.named {
			longest = slowPoll
		}
		r.pause = min(max(2*r.pause, minPoll), longest)
		wait = min(wait, r.pause)
	}
	return wait
}

func (r *run) outcome() Outcome {
	o := Outcome{Code: r.status.ExitStatus(), Lost: r.lost != nil, LostErr: r.lost}
	if r.status.Signaled() {
		o.Signal = r.status.Signal()
		o.Code = 128 + int(o.Signal)
		o.Typed = o.Signal == syscall.SIGINT && !r.asked[o.Signal] && r.tty != nil && r.tty.given
	}
	return o
}

// tell sends a message to the user.
func (r *run) tell(format string, args ...any) {
	if r.Tell != nil {
		r.speaker.say(func() { r.Tell(fmt.Sprintf(format, args...)) })
	}
}
