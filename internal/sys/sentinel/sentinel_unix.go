//go:build unix

package sentinel

import (
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// shellScript waits for an empty line on stdin, and answers every other line with a newline. It clears TMOUT so that
// bash does not time out, and traps SIGQUIT to avoid a core file. It ignores the signals that a log rotation may send to
// all processes of a service.
const shellScript = `trap 'exit 131' QUIT; trap '' USR1 USR2; TMOUT=; while read witness && [ "$witness" ]; do echo; done` // not advice: a shell runs it

// IsShell reports whether argv is the command line of a shell sentinel.
func IsShell(argv []string) bool { return len(argv) == 3 && argv[2] == shellScript }

// Sentinel is an idle child process whose wait status reveals the signals that it receives. It exits with its
// parent.
type Sentinel struct {
	PID       int
	stdinFD   int // the write end of a shell sentinel's stdin, or -1 for a forked sentinel
	stdoutFD  int // the read end of its stdout with Options.Answers, or else -1
	dismissed bool
}

// running holds the PIDs of the sentinels that have not been reaped.
var running = struct {
	sync.Mutex
	pids map[int]bool
}{pids: map[int]bool{}}

// IsSentinel reports whether pid is a sentinel of this process. Code that reaps orphans must skip it.
func IsSentinel(pid int) bool {
	running.Lock()
	defer running.Unlock()
	return running.pids[pid]
}

// Start starts a sentinel.
func Start(o Options) (s *Sentinel, err error) {
	running.Lock()
	defer running.Unlock()
	if o.ForkName != "" {
		s, err = startFork(o)
	} else {
		s, err = startShell(o)
	}
	if err == nil {
		running.pids[s.PID] = true
	}
	return s, err
}

// startShell starts a sentinel that runs /bin/sh. If it ran zooctl instead, 'kill $(pidof zooctl)' would
// reach it and be mistaken for a signal to every process.
func startShell(o Options) (*Sentinel, error) {
	ends, err := ownprocess.RawPipe()
	if err != nil {
		return nil, err
	}
	defer closeFDs(ends[0])

	answers := [2]int{-1, -1} // -1 closes the sentinel's stdout
	if o.Answers {
		if answers, err = ownprocess.RawPipe(); err != nil {
			closeFDs(ends[1])
			return nil, err
		}
		defer closeFDs(answers[1])
	}

	sys := &syscall.SysProcAttr{Setsid: o.Group == OwnSession}
	if !sys.Setsid && o.Group != syscall.Getpgrp() {
		sys.Setpgid, sys.Pgid = true, o.Group

		var started atomic.Bool
		defer started.Store(true)
		go resumeUntilStarted(o.Group, &started)
	}

	const closed = ^uintptr(0)
	pid, err := syscall.ForkExec("/bin/sh", []string{"sh", "-c", shellScript}, &syscall.ProcAttr{
		Dir:   "/",
		Env:   o.Env,
		Files: []uintptr{uintptr(ends[0]), uintptr(answers[1]), closed},
		Sys:   sys,
	})
	if err != nil {
		closeFDs(ends[1], answers[0])
		return nil, err
	}
	return &Sentinel{PID: pid, stdinFD: ends[1], stdoutFD: answers[0]}, nil
}

// closeFDs closes the descriptors that are not -1.
func closeFDs(fds ...int) {
	for _, fd := range fds {
		if fd >= 0 {
			_ = syscall.Close(fd) // there is no buffered data to lose
		}
	}
}

// IsUnsignalled reports whether no terminating signal has been sent to a sentinel that was started with
// [Options].Answers. The wait status cannot tell, because a signalled process can take long to exit on a busy
// machine. The sentinel is therefore asked for an answer, which it cannot give while such a signal is pending.
func (s *Sentinel) IsUnsignalled() bool {
	// Waking the sentinel would add about a tenth to the CPU time of a worker's short job.
	if s.isAsleep() {
		return true
	}

	_ = syscall.Kill(s.PID, syscall.SIGCONT) // a stopped sentinel would never answer
	if _, err := syscall.Write(s.stdinFD, []byte("?\n")); err != nil {
		return false
	}

	var answer [1]byte
	for {
		if n, err := syscall.Read(s.stdoutFD, answer[:]); err != syscall.EINTR {
			return n == 1
		}
	}
}

// ChecksSender reports whether the sentinel can tell a keyboard signal from one sent with kill.
func (s *Sentinel) ChecksSender() bool { return s != nil && s.stdinFD < 0 }

// relayMarker is sent just before a relayed keyboard signal, so that a forked sentinel can distinguish that
// signal from an ordinary kill. Other programs ignore SIGURG by default.
const relayMarker = syscall.SIGURG

// RelayKeyboardSignal sends SIGINT or SIGQUIT to the caller's process group. If an ancestor zooctl has a
// sentinel in that group, the sentinel treats the signal as coming from the keyboard.
func RelayKeyboardSignal(key syscall.Signal) {
	_ = syscall.Kill(0, relayMarker) // signalling our own process group cannot fail
	_ = syscall.Kill(0, key)
}

// Dismiss asks the sentinel to exit. Signals that it has already received take effect first.
func (s *Sentinel) Dismiss() {
	switch {
	case s.dismissed:
	case s.ChecksSender():
		_ = syscall.Kill(s.PID, dismissSignal) // signalling our own child cannot fail
	default:
		_, _ = syscall.Write(s.stdinFD, []byte{'\n'}) // it may have exited
	}
	s.dismissed = true
}

// IsDismissed reports whether Dismiss was called. It returns false for a nil sentinel.
func (s *Sentinel) IsDismissed() bool { return s != nil && s.dismissed }

// Poll returns the signal that stopped or terminated the sentinel since the last call, or 0. It resumes a
// stopped sentinel. Once the sentinel has exited, it must not be polled, dismissed or finished.
func (s *Sentinel) Poll() (seen syscall.Signal, exited bool) { return s.wait(syscall.WNOHANG) }

func (s *Sentinel) wait(options int) (seen syscall.Signal, exited bool) {
	var status syscall.WaitStatus
	switch pid, err := syscall.Wait4(s.PID, &status, options|syscall.WUNTRACED, nil); {
	case err == syscall.EINTR:
		return s.wait(options)
	case err != nil: // another part of the program has reaped it
		return s.HandleWaitStatus(0)
	case pid == 0:
		return 0, false
	}
	return s.HandleWaitStatus(status)
}

// HandleWaitStatus is like Poll for a caller that has already collected the sentinel's wait status.
func (s *Sentinel) HandleWaitStatus(status syscall.WaitStatus) (seen syscall.Signal, exited bool) {
	if by, stopped := StopSignal(status); stopped {
		_ = syscall.Kill(s.PID, syscall.SIGCONT) // signalling our own child cannot fail
		return by, false
	}

	closeFDs(s.stdinFD, s.stdoutFD)
	running.Lock()
	delete(running.pids, s.PID)
	running.Unlock()

	if status.Signaled() {
		return status.Signal(), true
	}
	return syscall.Signal(max(status.ExitStatus()-128, 0)), true
}

// StopSignal returns the signal that has stopped a process. On macOS, status.Stopped is false for SIGSTOP.
func StopSignal(status syscall.WaitStatus) (s syscall.Signal, stopped bool) {
	return syscall.Signal(status >> 8 & 0xff), status&0xff == 0x7f
}

// Finish makes the sentinel exit and waits for it. If a signal terminated the sentinel first, Finish returns
// that signal. Otherwise, and for a nil sentinel, it returns 0.
func (s *Sentinel) Finish() syscall.Signal {
	if s == nil {
		return 0
	}
	s.Dismiss()
	_ = syscall.Kill(s.PID, syscall.SIGCONT) // signalling our own child cannot fail
	for {
		if seen, exited := s.wait(0); exited {
			return seen
		}
	}
}
