//go:build unix

package guard

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"
)

// title begins the command line of a guard. Users see it in ps, and a guard knows others by it.
const title = "guard of "

// Title returns the command line for a guard of this process.
func Title() string { return title + strconv.Itoa(os.Getpid()) }

// ownerVariable makes a process a guard. It holds the id of the owner.
const ownerVariable = "ZOOCTL_GUARD_OF"

// Environment returns the environment for a guard of this process.
func Environment() []string {
	return []string{ownerVariable + "=" + strconv.Itoa(os.Getpid()), "GOMAXPROCS=1"}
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

// serve runs one job after the other until the owner has died, and returns the ticket of its session.
func serve(owner int) (ticket string) {
	becomeGuard()
	link := openLink(linkFD)
	requests := make(chan Request)
	go func() { // ends with the owner
		defer close(requests)
		for {
			var r Request
			if link.Receive(&r) != nil {
				return
			}
			requests <- r
		}
	}()
	relaySignals(owner)
	s := NewSupervisor(requests, reporter(link), nil)
	for r := range requests {
		switch r.Kind {
		case KeepTicket:
			ticket = r.Ticket
		case Start:
			if r.Job.Terminal {
				// tmux, and bash in $(…), pass these on as ignored. The job could then not ask for the
				// terminal by stopping. exec resets a signal that is handled.
				signal.Notify(make(chan os.Signal, 1), syscall.SIGTTIN, syscall.SIGTTOU)
			}
			s.Run(r.Job, r.Lease)
		}
	}
	return ticket
}

// reporter returns a function that sends reports and never waits: an owner that is stopped reads none, and
// its job must still be ended. If many are waiting, it drops those of which a job can cause any number.
func reporter(link *Link) func(Report) {
	waiting := make(chan Report, 128)
	go func() { // ends with this process
		for r := range waiting {
			_ = link.Send(&r) // the reader of requests notices the owner's death
		}
	}()
	return func(r Report) {
		repeats := r.Kind == Unsignalled || (r.Kind == Changed && r.Status.Stopped())
		if !repeats || len(waiting) < cap(waiting)/2 {
			waiting <- r
		}
	}
}

// relaySignals passes signals on to the owner, for a job that signals its parent. One that the owner
// was started to ignore stays ignored, also in the job.
func relaySignals(owner int) {
	received := make(chan os.Signal, 8)
	for _, s := range []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2} {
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
