//go:build unix

package watchdog

import (
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// titlePrefix is the prefix of a watchdog's command line. It appears in ps, and watchdogs recognize each other by
// it.
const titlePrefix = "guard of "

// processName is the watchdog's process name. It does not contain "zooctl", so the watchdog survives 'pkill
// -9 zooctl' and can terminate the job.
const processName = "guard"

// Title returns the command line for a watchdog of this process.
func Title() string { return titlePrefix + strconv.Itoa(os.Getpid()) }

// ownerVariable is the environment variable that makes a process a watchdog. It holds the PID of the owner:
// the zooctl process that started the watchdog.
const ownerVariable = "ZOOCTL_GUARD_OF"

// inheritedEnv lists the environment variables for TLS, DNS and Kerberos that a watchdog needs to close a
// session. It inherits no others, so that a tool that kills a job's processes by matching a variable spares
// the watchdog.
var inheritedEnv = []string{
	"SSL_CERT_FILE", "SSL_CERT_DIR", "GODEBUG", "LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES",
	"KRB5_CONFIG", "KRB5CCNAME", "KRB5_CLIENT_KTNAME", "USER", "LOGNAME",
}

// Environment returns the environment for a watchdog of this process.
func Environment() []string {
	env := []string{ownerVariable + "=" + strconv.Itoa(os.Getpid()), "GOMAXPROCS=1"}
	for _, name := range inheritedEnv {
		if value, isSet := os.LookupEnv(name); isSet {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// The file descriptors of a watchdog. Higher descriptors, such as make's job server, come from the owner's
// caller and are passed on to the job.
//
// All watchdogs of a ZooKeeper session share a pipe that holds a one-byte token. After the owner dies, each
// watchdog closes the write end when its job is over. The watchdog that reads the token waits for EOF and
// then closes the session.
const (
	linkFD             = 0
	sessionPipeWriteFD = 1 // write end of the shared pipe
	sessionPipeReadFD  = 2 // read end of the shared pipe
)

// SessionToClose is the encoded session handle if this process is a watchdog that must close its dead owner's
// session. All other watchdogs exit before main.
var SessionToClose = runIfWatchdog()

func runIfWatchdog() string {
	owner, err := strconv.Atoi(os.Getenv(ownerVariable))
	if err != nil {
		return ""
	}
	handle := serve(owner)
	if handle == "" || !awaitCloseToken() {
		syscall.Exit(0)
	}
	return handle
}

// serve runs jobs until the owner has died and all jobs are over. It returns the session handle if the
// session can safely be closed.
func serve(owner int) (handle string) {
	setProcessName()
	link := openLink(linkFD)
	relaySignals(owner)

	// Reserve threads before reading a request. If that crashes the watchdog, the owner finds its request
	// unread and knows that no job was started.
	ownprocess.ReserveThreads()

	requests := receiveAll(link)
	report, _ := newReporter(link)
	s := NewSupervisor(requests, report, nil)
	for r := range requests {
		switch r.Kind {
		case SetSessionHandle:
			handle = r.SessionHandle
		case Start:
			// The owner is a subreaper by now. In the opposite order, gVisor would not let the owner adopt the job if
			// this process is killed.
			SetSubreaper(true)
			enableTerminalStops(r.Job)
			s.Run(r.Job, r.Lease)
		case AddSlot:
			if !serveSlots(r, requests) {
				return ""
			}
		}
	}
	return handle
}

// receiveAll returns a channel of the requests that arrive on link. The channel is closed when reading fails.
func receiveAll(link *Link) <-chan Request {
	requests := make(chan Request)
	go func() { // runs until the link is closed
		defer close(requests)
		for {
			var r Request
			if link.Receive(&r) != nil {
				return
			}
			requests <- r
		}
	}()
	return requests
}

var terminalStopsOnce sync.Once

// enableTerminalStops makes sure that SIGTTIN and SIGTTOU stop the job, which is how it requests the terminal. Under
// tmux and in bash's $(…) these signals are inherited as ignored. Installing a handler makes exec reset them
// to the default.
func enableTerminalStops(job Job) {
	if job.Terminal {
		terminalStopsOnce.Do(func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGTTIN, syscall.SIGTTOU) })
	}
}

// newReporter returns a function that queues reports for a goroutine to send. The supervisor must not block
// on the socket, because a suspended owner reads nothing and its job must still be terminated. A job can
// cause any number of SignalDenied and SignalObserved reports, so those are dropped while the queue is at
// least half full, which leaves room for the others. After finish, the owner reads the queued reports and
// then EOF.
func newReporter(link *Link) (report func(Report), finish func()) {
	waiting := make(chan Report, 128)
	go func() { // exits once finish has been called and the queue is empty
		defer link.closeForWriting()
		for r := range waiting {
			_ = link.Send(&r) // if the owner has died, receiveAll detects that
		}
	}()

	return func(r Report) {
		repeats := r.Kind == SignalDenied || r.Kind == SignalObserved
		if !repeats || len(waiting) < cap(waiting)/2 {
			waiting <- r
		}
	}, sync.OnceFunc(func() { close(waiting) })
}

// relayedSignals lists the signals that a job may send to its parent in order to reach zooctl.
var relayedSignals = []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// relaySignals forwards signals to the owner, for jobs that signal their parent. A signal that the owner
// inherited as ignored stays ignored, in the job too.
func relaySignals(owner int) {
	received := make(chan os.Signal, 8)
	for _, s := range relayedSignals {
		if !signal.Ignored(s) {
			signal.Notify(received, s)
		}
	}

	go func() { // runs until this process exits
		for s := range received {
			if n, ok := s.(syscall.Signal); ok && os.Getppid() == owner {
				_ = syscall.Kill(owner, n) // it may just have died
			}
		}
	}()
}

// awaitCloseToken waits until the jobs of all the session's watchdogs are over. It reports whether this
// watchdog read the token from their shared pipe, and so must close the session.
func awaitCloseToken() (chosen bool) {
	_ = syscall.Close(sessionPipeWriteFD)
	for {
		switch n, err := syscall.Read(sessionPipeReadFD, make([]byte, 1)); {
		case err == syscall.EINTR:
		case n > 0:
			chosen = true
		default:
			return chosen && err == nil
		}
	}
}
