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

// title is the prefix of a watchdog's command line. It appears in ps, and watchdogs recognize each other by
// it.
const title = "guard of "

// processName is the watchdog's process name. It does not contain "zooctl", so the watchdog survives 'pkill
// -9 zooctl' and can terminate the job.
const processName = "guard"

// Title returns the command line for a watchdog of this process.
func Title() string { return title + strconv.Itoa(os.Getpid()) }

// ownerVariable is the environment variable that makes a process a watchdog. It holds the owner's PID.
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
	linkFD     = 0
	jobsLiveFD = 1 // the writing end
	jobsOverFD = 2 // the reading end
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
	if handle == "" || !isChosenToClose() {
		syscall.Exit(0)
	}
	return handle
}

// serve runs jobs until the owner has died and all jobs are over. It returns the session handle if the
// session can safely be closed.
func serve(owner int) (handle string) {
	becomeWatchdog()
	link := openLink(linkFD)
	relaySignals(owner)
	ownprocess.ReserveThreads() // before the first read, so that the owner knows that a crash here started no job
	requests := receiveAll(link)
	report, _ := reporter(link)
	s := NewSupervisor(requests, report, nil)
	for r := range requests {
		switch r.Kind {
		case SetSessionHandle:
			handle = r.Ticket
		case Start:
			allowStops(r.Job)
			s.Run(r.Job, r.Lease)
		case AddSlot:
			if !serveSlots(r, requests) {
				return ""
			}
		}
	}
	return handle
}

// receiveAll returns the requests of a link, until it is closed.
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

var handleStops sync.Once

// allowStops makes sure that SIGTTIN and SIGTTOU stop the job, which is how it requests the terminal. Under
// tmux and in bash's $(…) these signals are inherited as ignored. Installing a handler makes exec reset them
// to the default.
func allowStops(job Job) {
	if job.Terminal {
		handleStops.Do(func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGTTIN, syscall.SIGTTOU) })
	}
}

// reporter returns a function that sends reports without blocking, because a suspended owner reads nothing
// and its job must still be terminated. When the queue is half full, it drops the kinds of report that a job
// can trigger without limit. After finish, the owner reads EOF.
func reporter(link *Link) (report func(Report), finish func()) {
	waiting := make(chan Report, 128)
	go func() { // ends after finish
		defer link.closeForWriting()
		for r := range waiting {
			_ = link.Send(&r) // the reader of requests notices the owner's death
		}
	}()
	return func(r Report) {
		repeats := r.Kind == Unsignalled || r.Kind == SignalObserved
		if !repeats || len(waiting) < cap(waiting)/2 {
			waiting <- r
		}
	}, sync.OnceFunc(func() { close(waiting) })
}

// relayed lists the signals that a job may send to its parent in order to reach zooctl.
var relayed = []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// relaySignals forwards signals to the owner, for jobs that signal their parent. A signal that the owner
// inherited as ignored stays ignored, in the job too.
func relaySignals(owner int) {
	received := make(chan os.Signal, 8)
	for _, s := range relayed {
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

// isChosenToClose waits until the jobs of all the session's watchdogs are over. It returns true only in the
// watchdog that read the token.
func isChosenToClose() (chosen bool) {
	_ = syscall.Close(jobsLiveFD)
	for {
		switch n, err := syscall.Read(jobsOverFD, make([]byte, 1)); {
		case err == syscall.EINTR:
		case n > 0:
			chosen = true
		default:
			return chosen && err == nil
		}
	}
}
