//go:build unix

package watchdog

import (
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"
)

// title begins the command line of a guard. Users see it in ps, and a guard knows others by it.
const title = "guard of "

// Title returns the command line for a guard of this process.
func Title() string { return title + strconv.Itoa(os.Getpid()) }

// ownerVariable makes a process a guard. It holds the id of the owner.
const ownerVariable = "ZOOCTL_GUARD_OF"

// settings are the variables by which Go's libraries and the login find, trust and reach the servers. A guard needs
// them to close a session. It gets no others: who kills a job by a variable must spare its guard.
var settings = []string{
	"SSL_CERT_FILE", "SSL_CERT_DIR", "GODEBUG", "LOCALDOMAIN", "RES_OPTIONS", "HOSTALIASES",
	"KRB5_CONFIG", "KRB5CCNAME", "KRB5_CLIENT_KTNAME", "USER", "LOGNAME",
}

// Environment returns the environment for a guard of this process.
func Environment() []string {
	env := []string{ownerVariable + "=" + strconv.Itoa(os.Getpid()), "GOMAXPROCS=1"}
	for _, name := range settings {
		if value, isSet := os.LookupEnv(name); isSet {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// The descriptors of a guard. Higher ones belong to the owner's caller, such as the job server of make,
// and pass through to the job.
//
// All guards of a session share a pipe with one byte in it. After the owner's death, each closes the
// writing end when its job is over. The guard that gets the byte waits for the end of the pipe, and
// then closes the session.
const (
	linkFD     = 0
	jobsLiveFD = 1 // the writing end
	jobsOverFD = 2 // the reading end
)

// TicketToClose is set in a guard that has to close the session of its dead owner. Only such a guard
// continues to main.
var TicketToClose = runIfGuard()

func runIfGuard() string {
	owner, err := strconv.Atoi(os.Getenv(ownerVariable))
	if err != nil {
		return ""
	}
	ticket := serve(owner)
	if ticket == "" || !isChosenToClose() {
		syscall.Exit(0)
	}
	return ticket
}

// serve runs jobs until the owner has died and all are over. It returns the ticket of the session, if that may be closed.
func serve(owner int) (ticket string) {
	becomeGuard()
	link := openLink(linkFD)
	requests := receiveAll(link)
	relaySignals(owner)
	report, _ := reporter(link)
	s := NewSupervisor(requests, report, nil)
	for r := range requests {
		switch r.Kind {
		case KeepTicket:
			ticket = r.Ticket
		case Start:
			allowStops(r.Job)
			s.Run(r.Job, r.Lease)
		case AddSlot:
			if !serveSlots(r, requests) {
				return ""
			}
		}
	}
	return ticket
}

// receiveAll returns the requests of a link, until it is closed.
func receiveAll(link *Link) <-chan Request {
	requests := make(chan Request)
	go func() { // ends with the link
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

// allowStops lets a job ask for the terminal by stopping. tmux, and bash in $(…), pass the signals for that on as
// ignored; exec resets a signal that is handled.
func allowStops(job Job) {
	if job.Terminal {
		handleStops.Do(func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGTTIN, syscall.SIGTTOU) })
	}
}

// reporter returns a function that sends reports and never waits: an owner that is stopped reads none, and
// its job must still be ended. If many are waiting, it drops those of which a job can cause any number.
// After finish, the owner reads the end of the link.
func reporter(link *Link) (report func(Report), finish func()) {
	waiting := make(chan Report, 128)
	go func() { // ends after finish
		defer link.closeForWriting()
		for r := range waiting {
			_ = link.Send(&r) // the reader of requests notices the owner's death
		}
	}()
	return func(r Report) {
		repeats := r.Kind == Unsignalled || r.Kind == Witnessed
		if !repeats || len(waiting) < cap(waiting)/2 {
			waiting <- r
		}
	}, sync.OnceFunc(func() { close(waiting) })
}

// relayed are the signals that a job may mean for zooctl when it signals its parent.
var relayed = []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// relaySignals passes signals on to the owner, for a job that signals its parent. One that the owner
// was started to ignore stays ignored, also in the job.
func relaySignals(owner int) {
	received := make(chan os.Signal, 8)
	for _, s := range relayed {
		if !signal.Ignored(s) {
			signal.Notify(received, s)
		}
	}
	go func() { // ends with this process
		for s := range received {
			if n, ok := s.(syscall.Signal); ok && os.Getppid() == owner {
				_ = syscall.Kill(owner, n) // it may just have died
			}
		}
	}()
}

// isChosenToClose returns true in one guard of a session, when the jobs of all are over.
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
