package runner

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// The defaults of Command.
const (
	DefaultGrace     = 5 * time.Second
	DefaultLeftovers = 2 * time.Second
)

// Command describes the command to run and how to end it.
type Command struct {
	Argv []string // the program and its arguments; no shell interprets them
	Env  []string // the whole environment, NAME=VALUE; nil is that of this process
	Dir  string   // working directory; "" is that of this process

	// Stdin is empty if nil. A *os.File is passed to the command, which it needs to
	// use the terminal. Any other reader is copied by a goroutine that Run does not
	// wait for, because a Read cannot be interrupted.
	Stdin io.Reader
	// Output is discarded if Stdout or Stderr is nil. A *os.File is passed to the
	// command. If both are the same writer, one goroutine writes to it.
	Stdout, Stderr io.Writer

	// Grace is the time between SIGTERM and SIGKILL when the lease is lost or the
	// context ends; 0 is DefaultGrace. It is shorter if the lease ends earlier.
	Grace time.Duration
	// Leftovers is the time between SIGTERM and SIGKILL for processes of the
	// group that outlive the first one; 0 is DefaultLeftovers.
	Leftovers time.Duration
	// Survivors selects what happens to processes that outlive a command that has ended by itself. After a
	// signal, or the loss of the lease, Run ends all of them.
	Survivors Survivors
	// OnSuspend selects what happens while no quorum of the servers confirms the session, see
	// [ops.Conn.DoubtAfter].
	OnSuspend OnSuspend
	// NoGuard starts no guard: see the package comment.
	NoGuard bool

	// Deaf means that Run handles no signals: the caller does, and ends ctx to end the
	// command. It is for commands that run in parallel.
	Deaf bool
	// Muffle, if set, is called when Run starts to handle signals, before the command
	// starts. Other parts of the program must ignore signals until Run calls the function
	// that it returns.
	Muffle func() (restore func())

	// Interrupted, if set, is called when Run forwards a signal that asks the command to end. The
	// command may then exit with 0 although its work is not done.
	Interrupted func(syscall.Signal)

	// Tell, if set, gets messages for the user.
	Tell func(line string)
	// Notify, if set, gets the events of the lease.
	//
	// Run makes one call of Tell or Notify at a time. It waits for each, but for no more than
	// 100 ms: a full pipe must not delay the end of a command. Messages that have not been
	// written when Run returns may be lost.
	Notify func(Event)
}

// The events of a lease while a command runs.
const (
	EventWaiting   = "waiting"   // it was requested; Run does not send this event
	EventAcquired  = "acquired"  // the command starts
	EventSuspended = "suspended" // no quorum of the servers confirms it
	EventResumed   = "resumed"   // a quorum has confirmed it again
	EventLost      = "lost"      // the command is being ended
	EventReleased  = "released"  // it was released; Run does not send this event
)

// Event is an event of a lease.
type Event struct {
	Event  string `json:"event"`
	Path   string `json:"path,omitempty"`
	Node   string `json:"node,omitempty"`
	Fence  int64  `json:"fence,omitempty"`
	Reason string `json:"reason,omitempty"` // why it was lost
}

// Survivors selects what happens to processes that outlive their command. Run ends those that stay in its
// process group for longer than a second, except with SurvivorsWait.
type Survivors int

const (
	SurvivorsWarn  Survivors = iota // daemons, which have left the group, continue; Tell gets their names
	SurvivorsWait                   // Run waits for all processes
	SurvivorsKill                   // Run ends daemons too
	SurvivorsLeave                  // daemons continue; Tell gets nothing
)

// OnSuspend selects what happens while no quorum of the servers confirms the session. In every case the
// command ends before another client can hold the lock.
type OnSuspend int

const (
	SuspendWait OnSuspend = iota // the command continues
	SuspendStop                  // stop the group (SIGSTOP) until a quorum confirms the session again
	SuspendTerm                  // end the command, as if the lease was lost
)

// Lease limits how long a command may run: a lock, leadership, a permit. The goroutine of Run
// calls its methods.
type Lease interface {
	// Deadline is the time by which the group must have ended, because another client may
	// hold the lock afterwards. It moves forward whenever the lease is confirmed, never
	// back. The zero time is no deadline.
	Deadline() time.Time
	// Lost is closed when the group must end: the lease is lost, or Deadline is so near that
	// the command needs the remaining time to end by itself.
	Lost() <-chan struct{}
	// Err returns the reason, after Lost.
	Err() error
}

// Outcome is how a command ended.
type Outcome struct {
	Code    int            // the exit code of the command; 128+n if signal n killed it
	Signal  syscall.Signal // that n, or 0
	Typed   bool           // the signal was an interrupt typed at the terminal, which only the command got
	Lost    bool           // the lease was lost before the group had ended
	LostErr error          // the reason, or nil
}

// Errors of Run and Check. The first two come with the name of the command.
var (
	// ErrNotFound is a command that does not exist: exit code 127. It is the
	// error of os/exec.
	ErrNotFound = exec.ErrNotFound
	// ErrCannotRun is a command that exists and cannot be executed: exit code
	// 126.
	ErrCannotRun = errors.New("cannot be run")
	// ErrNoLease is a lease that is lost, or ends too soon to start a command. The command
	// was not started.
	ErrNoLease = errors.New("the lease is over")
	// ErrUnconfirmed is a lease that was not confirmed before its deadline.
	ErrUnconfirmed = errors.New("not confirmed in time")
	// ErrUnsupported is a system without process groups.
	ErrUnsupported = errors.New("running a command under a lock is not supported on Windows yet")
)

// SignalError is a signal that ended this program before it started the command.
type SignalError struct{ Signal syscall.Signal }

// Error names the signal.
func (e *SignalError) Error() string { return "ended by signal: " + e.Signal.String() }

// Check finds the program of c, so that a caller learns of a mistake before it takes a lock. The
// error is ErrNotFound or ErrCannotRun.
func (c Command) Check() error {
	_, err := c.find()
	return err
}

// find returns the file to execute. A relative path is relative to Dir, as if the
// caller had changed to that directory.
func (c Command) find() (string, error) {
	if len(c.Argv) == 0 || c.Argv[0] == "" {
		return "", fmt.Errorf("the command is empty: %w", ErrNotFound)
	}
	name := c.Argv[0]
	if c.Dir != "" && strings.ContainsRune(name, filepath.Separator) && !filepath.IsAbs(name) {
		abs, err := filepath.Abs(filepath.Join(c.Dir, name)) // it is started from Dir, checked from here
		if err != nil {
			return "", startError(name, err)
		}
		name = abs
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", startError(c.Argv[0], err)
	}
	return path, nil
}

// startError returns ErrNotFound or ErrCannotRun, as a shell distinguishes them.
func startError(name string, err error) error {
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", name, notFound{})
	}
	reason := err
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = bad.Err
	} else if bad, ok := errors.AsType[*exec.Error](err); ok {
		reason = bad.Err
	}
	return fmt.Errorf("%s: %w: %w", name, ErrCannotRun, reason)
}

// notFound is ErrNotFound with the text of a shell: that of os/exec mentions $PATH even if the
// command was given as a path.
type notFound struct{}

func (notFound) Error() string { return "command not found" }
func (notFound) Unwrap() error { return ErrNotFound }
