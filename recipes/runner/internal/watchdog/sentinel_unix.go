//go:build unix

package watchdog

import "syscall"

// sentinelScript waits for a line on stdin. It clears TMOUT so that bash does not time out, and traps SIGQUIT
// to avoid a core file.
const sentinelScript = `trap 'exit 131' QUIT; TMOUT=; read witness` // not advice: a shell runs it

// Sentinel is an idle process that reveals which signals its process group receives, because each signal
// stops or kills it. A terminal signals the whole group, so this works even if the other programs catch the
// signal. A sentinel exits with its parent.
//
// It runs a shell rather than this program, so that 'kill $(pidof zooctl)' is not mistaken for a signal to
// the job.
type Sentinel struct {
	PID, Group int
	input      int // the writing end of its stdin, or -1
	dismissed  bool
}

// ownSession is a group value that puts a sentinel in a new Unix session. There it receives only signals sent
// to every process, as when systemd stops a unit.
const ownSession = -1

// StartSentinel starts a sentinel in the given process group, which may be ownSession. If env is the job's
// environment, tools such as Jenkins that find a job by an environment variable signal the sentinel too.
func StartSentinel(group int, env []string) (*Sentinel, error) {
	ends, err := NewPipe()
	if err != nil {
		return nil, err
	}
	defer closeAll(ends[:1])
	sys := &syscall.SysProcAttr{Setsid: group == ownSession}
	if !sys.Setsid && group != syscall.Getpgrp() {
		sys.Setpgid, sys.Pgid = true, group
	}
	const closed = ^uintptr(0)
	pid, err := syscall.ForkExec("/bin/sh", []string{"sh", "-c", sentinelScript}, &syscall.ProcAttr{
		Dir: "/", Env: env, Files: []uintptr{uintptr(ends[0]), closed, closed}, Sys: sys,
	})
	if err != nil {
		closeAll(ends[1:])
		return nil, err
	}
	return &Sentinel{PID: pid, Group: group, input: ends[1]}, nil
}

// NewPipe returns the reading and the writing end of a pipe that Go does not poll.
func NewPipe() (ends [2]int, err error) {
	syscall.ForkLock.RLock() // macOS cannot set close-on-exec atomically
	defer syscall.ForkLock.RUnlock()
	if err = openPipe(ends[:]); err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}
	return ends, err
}

// dismiss asks the sentinel to exit. Signals that it has already received take effect first.
func (w *Sentinel) dismiss() {
	if !w.dismissed && w.input >= 0 {
		w.dismissed = true
		_, _ = syscall.Write(w.input, []byte{'\n'}) // it may have exited
	}
}

func (w *Sentinel) closeInput() {
	if w.input >= 0 {
		_ = syscall.Close(w.input)
		w.input = -1
	}
}

// next returns the signal that stopped or killed the sentinel since the last call, or 0. It resumes a stopped
// sentinel.
func (w *Sentinel) next(waitOptions int) (s syscall.Signal, ended bool) {
	var status syscall.WaitStatus
	pid, err := syscall.Wait4(w.PID, &status, waitOptions|syscall.WUNTRACED, nil)
	switch {
	case err == syscall.EINTR:
		return w.next(waitOptions)
	case err != nil: // another part of the program has reaped it
		w.closeInput()
		return 0, true
	case pid == 0:
		return 0, false
	}
	return w.interpret(status)
}

func (w *Sentinel) interpret(status syscall.WaitStatus) (s syscall.Signal, ended bool) {
	if by, stopped := stoppedBy(status); stopped {
		_ = syscall.Kill(w.PID, syscall.SIGCONT) // signalling our own child cannot fail
		return by, false
	}
	w.closeInput()
	if status.Signaled() {
		return status.Signal(), true
	}
	return syscall.Signal(max(status.ExitStatus()-128, 0)), true
}

// Finish makes the sentinel exit and waits for it. If a signal killed the sentinel first, Finish returns that
// signal, and otherwise 0.
func (w *Sentinel) Finish() syscall.Signal {
	w.dismiss()
	_ = syscall.Kill(w.PID, syscall.SIGCONT) // signalling our own child cannot fail
	for {
		if s, ended := w.next(0); ended {
			return s
		}
	}
}
