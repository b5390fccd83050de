package subprocess

import (
	"os"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Death is a signal of the keyboard of which this program dies after it has cleaned up. After a normal exit,
// a shell would assume that the signal was handled, and continue its script. The zero value is none.
type Death struct {
	Signal syscall.Signal
	Group  bool // only a job has got it, so the caller needs it, too
}

// DeathBy returns the death of a program that s has ended.
func DeathBy(s syscall.Signal) Death {
	if s != syscall.SIGINT && s != syscall.SIGQUIT {
		return Death{}
	}
	return Death{Signal: s}
}

// DeathAfter returns the death of a program whose job has ended with o.
func DeathAfter(o runner.Outcome) Death {
	switch {
	case o.Typed || o.Forwarded:
		return Death{Signal: o.Signal, Group: o.Typed}
	case o.Caught != 0 && sharesTerminalWithCaller(): // otherwise the exit code of the command says more
		return Death{Signal: o.Caught, Group: o.CaughtAlone}
	}
	return Death{}
}

// Die returns only if there is no signal, or if it cannot end this program.
func (d Death) Die() {
	if d.Signal == 0 {
		return
	}
	if d.Group {
		signalOwnGroup(d.Signal)
	}
	ownprocess.Raise(d.Signal)
}

// Kill ends this program at once. Its guards end its jobs and sessions.
func Kill() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Kill() // the first process of a container cannot be killed, and exits in the usual way
	}
}
