//go:build unix

package runner

import (
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// terminal is the controlling terminal of this program. If there is none, it is nil, and its methods
// do nothing.
type terminal struct {
	file     *os.File
	modes    *unix.Termios // at the start
	given    bool          // to the job, and not taken back
	wasGiven bool
}

// openTerminal returns the controlling terminal, or nil.
func openTerminal() *terminal {
	f, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	modes, err := unix.IoctlGetTermios(int(f.Fd()), getModes)
	if err != nil {
		_ = f.Close()
		return nil
	}
	return &terminal{file: f, modes: modes}
}

// addIfForeground adds the terminal to the files of a command that is to start in its foreground: this
// program is there, and stdin and stdout of the command are the terminal. In a pipeline, the other
// programs may need the terminal, so the command gets it only when it reads from it.
func (t *terminal) addIfForeground(files []*os.File, stdin, stdout any) []*os.File {
	if t == nil || !t.ours() || !atTerminal(stdin) || !atTerminal(stdout) {
		return files
	}
	t.given, t.wasGiven = true, true
	return append(files, t.file)
}

func (t *terminal) isGiven() bool { return t != nil && t.given }

// dispositions is held while this program changes how it treats the signals of the terminal.
var dispositions sync.Mutex

// allowStops gives a command that starts before the call of restore the default action for SIGTTIN and SIGTTOU. It
// gets the terminal when one of them stops it. tmux, and bash in $(…), pass them on as ignored, and a read from the
// terminal then fails.
func (t *terminal) allowStops() (restore func()) {
	if t == nil {
		return func() {}
	}
	dispositions.Lock()
	ignored := ignoredAmong(syscall.SIGTTIN, syscall.SIGTTOU)
	if len(ignored) == 0 {
		return dispositions.Unlock
	}
	signal.Notify(make(chan os.Signal, 1), ignored...) // exec resets a signal that is handled
	return func() {
		signal.Ignore(ignored...)
		dispositions.Unlock()
	}
}

func atTerminal(f any) bool {
	file, ok := f.(*os.File)
	if !ok || file == nil {
		return false
	}
	raw, err := file.SyscallConn() // Fd would make the file block
	if err != nil {
		return false
	}
	is := false
	err = raw.Control(func(fd uintptr) {
		_, err := unix.IoctlGetTermios(int(fd), getModes)
		is = err == nil
	})
	return err == nil && is
}

// owner returns the foreground group, or 0.
func (t *terminal) owner() int {
	group, err := unix.IoctlGetInt(int(t.file.Fd()), unix.TIOCGPGRP)
	if err != nil {
		return 0
	}
	return group
}

// ours reports whether this program is in the foreground.
func (t *terminal) ours() bool { return t.owner() == unix.Getpgrp() }

// give makes group the foreground group if this program is in the foreground, and reports whether it
// did.
func (t *terminal) give(group int) bool {
	if t == nil || !t.ours() || t.set(group) != nil {
		return false
	}
	t.given, t.wasGiven = true, true
	return true
}

// takeBack makes this program the foreground group again, and restores the modes of the terminal,
// which a killed command cannot do. It does nothing if a shell has taken the terminal meanwhile.
func (t *terminal) takeBack(jobGroups ...int) {
	if t == nil || !t.given {
		return
	}
	t.given = false
	owner := t.owner()
	if !slices.Contains(jobGroups, owner) && owner != 0 && syscall.Kill(-owner, 0) != syscall.ESRCH {
		return
	}
	defer allowChangesInBackground()()
	if t.set(unix.Getpgrp()) == nil {
		_ = unix.IoctlSetTermios(int(t.file.Fd()), setModes, t.modes) // if this fails, the user can reset the terminal
	}
}

// passOn moves the terminal from one group of the job to another, and reports whether that is in its session.
func (t *terminal) passOn(group int) bool {
	defer allowChangesInBackground()()
	return t.set(group) == nil
}

// allowChangesInBackground ignores SIGTTOU, which stops a background program that changes the terminal.
func allowChangesInBackground() (restore func()) {
	dispositions.Lock()
	signal.Ignore(syscall.SIGTTOU)
	return func() {
		signal.Reset(syscall.SIGTTOU)
		dispositions.Unlock()
	}
}

func (t *terminal) set(group int) error {
	return unix.IoctlSetPointerInt(int(t.file.Fd()), unix.TIOCSPGRP, group)
}

func (t *terminal) close() {
	if t != nil {
		_ = t.file.Close()
	}
}
