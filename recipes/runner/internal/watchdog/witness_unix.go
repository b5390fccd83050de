//go:build unix

package watchdog

import "syscall"

// witnessScript waits for a line. bash would give up after TMOUT, and SIGQUIT would leave a core file.
const witnessScript = `trap 'exit 131' QUIT; TMOUT=; read witness` // not advice: a shell runs it

// Witness is an idle process that shows which signals its process group gets: each stops or ends it. A terminal
// signals a whole group, whatever the programs in it make of that. A witness ends with its parent.
//
// It is a shell and not this program, so 'kill $(pidof zooctl)' does not pass for a signal to a job.
type Witness struct {
	PID, Group int
	input      int // the writing end of its stdin, or -1
	dismissed  bool
}

// ownSession stands for the group of a witness that gets only what is sent to all processes, as to those of a unit.
const ownSession = -1

// StartWitness starts a witness in a process group of this session, or in its ownSession. With the
// environment of a job, it is also found by those who look for the job by a variable, as Jenkins does.
func StartWitness(group int, env []string) (*Witness, error) {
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
	pid, err := syscall.ForkExec("/bin/sh", []string{"sh", "-c", witnessScript}, &syscall.ProcAttr{
		Dir: "/", Env: env, Files: []uintptr{uintptr(ends[0]), closed, closed}, Sys: sys,
	})
	if err != nil {
		closeAll(ends[1:])
		return nil, err
	}
	return &Witness{PID: pid, Group: group, input: ends[1]}, nil
}

// NewPipe returns the reading and the writing end of a pipe that Go does not poll.
func NewPipe() (ends [2]int, err error) {
	syscall.ForkLock.RLock() // macOS cannot make a pipe close-on-exec at once
	defer syscall.ForkLock.RUnlock()
	if err = openPipe(ends[:]); err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}
	return ends, err
}

// dismiss lets the witness end, after the signals that it has got so far.
func (w *Witness) dismiss() {
	if !w.dismissed && w.input >= 0 {
		w.dismissed = true
		_, _ = syscall.Write(w.input, []byte{'\n'}) // it may have ended
	}
}

func (w *Witness) closeInput() {
	if w.input >= 0 {
		_ = syscall.Close(w.input)
		w.input = -1
	}
}

// next returns the signal that has stopped or ended the witness since the last call, or 0. A stopped one continues.
func (w *Witness) next(waitOptions int) (s syscall.Signal, ended bool) {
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

func (w *Witness) interpret(status syscall.WaitStatus) (s syscall.Signal, ended bool) {
	if by, stopped := stoppedBy(status); stopped {
		_ = syscall.Kill(w.PID, syscall.SIGCONT) // it is a child
		return by, false
	}
	w.closeInput()
	if status.Signaled() {
		return status.Signal(), true
	}
	return syscall.Signal(max(status.ExitStatus()-128, 0)), true
}

// Finish ends the witness, and returns the signal that had ended it before, or 0.
func (w *Witness) Finish() syscall.Signal {
	w.dismiss()
	_ = syscall.Kill(w.PID, syscall.SIGCONT) // it is a child
	for {
		if s, ended := w.next(0); ended {
			return s
		}
	}
}
