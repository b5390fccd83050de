//go:build unix

package runner

import (
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// terminal is this program's controlling terminal. A nil *terminal means that there is none. "Giving" the
// terminal to a process group means making that group the foreground group.
type terminal struct {
	file         *os.File
	requests     chan os.Signal // SIGTTIN and SIGTTOU sent to this program's process group
	stopRequests func()

	givenToJob     bool // the terminal was given to the job and not taken back
	givenAtStart   bool
	modes          *unix.Termios // saved before the job first got the terminal
	usedByPipeline bool          // another program in the pipeline got the terminal, so modes may be stale
}

// openTerminal returns the controlling terminal, or nil.
func openTerminal() *terminal {
	f, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	t := &terminal{file: f, requests: make(chan os.Signal, 1)}
	if t.readModes() == nil {
		_ = f.Close()
		return nil
	}
	t.stopRequests = listenForStops(t.requests)
	return t
}

func (t *terminal) readModes() *unix.Termios {
	modes, err := unix.IoctlGetTermios(int(t.file.Fd()), getModes)
	if err != nil {
		return nil
	}
	return modes
}

// addIfForeground appends the terminal to files if the command should start in the foreground. That requires
// this program to be in the foreground, and the command's stdin and stdout to be the terminal. In a pipeline
// other programs may need the terminal, so the command gets it only when it tries to use it.
//
// The same goes for a caller that does not wait for this program. Its next read would suspend it. Resuming it at once
// is no remedy, because the user's shell may already have seen it stop, and taken the terminal.
func (t *terminal) addIfForeground(files []*os.File, stdin, stdout any) []*os.File {
	if t == nil || !t.inForeground() || !isTerminalFile(stdin) || !isTerminalFile(stdout) || !callersWait() {
		return files
	}
	t.givenToJob = true
	t.givenAtStart = true
	t.modes = t.readModes()
	return append(files, t.file)
}

func (t *terminal) isGivenToJob() bool { return t != nil && t.givenToJob }

// ownGroupRequests delivers a signal when this program's process group uses the terminal from the background.
func (t *terminal) ownGroupRequests() <-chan os.Signal {
	if t == nil {
		return nil
	}
	return t.requests
}

func isTerminalFile(f any) bool {
	file, ok := f.(*os.File)
	if !ok || file == nil {
		return false
	}

	raw, err := file.SyscallConn() // file.Fd would put the descriptor in blocking mode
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

// foregroundGroup returns the terminal's foreground process group, or 0 on error.
func (t *terminal) foregroundGroup() int {
	group, err := unix.IoctlGetInt(int(t.file.Fd()), unix.TIOCGPGRP)
	if err != nil {
		return 0
	}
	return group
}

// inForeground reports whether this program is in the foreground.
func (t *terminal) inForeground() bool { return t.foregroundGroup() == unix.Getpgrp() }

// giveTo makes group the foreground group if this program is in the foreground, and reports whether it
// did.
func (t *terminal) giveTo(group int) bool {
	if t == nil || !t.inForeground() {
		return false
	}
	if t.modes == nil {
		t.modes = t.readModes()
	}
	if !t.setForeground(group) {
		return false
	}
	t.givenToJob = true
	return true
}

// takeBack moves this program's process group back to the foreground. Unless the saved terminal modes may be
// stale, it also restores them, which a killed command cannot do. It leaves the terminal alone if a live
// group other than jobGroups, such as the shell's, has taken it.
func (t *terminal) takeBack(jobGroups ...int) {
	if t == nil || !t.givenToJob {
		return
	}

	t.givenToJob = false
	owner := t.foregroundGroup()
	if !slices.Contains(jobGroups, owner) && owner != 0 && syscall.Kill(-owner, 0) != syscall.ESRCH {
		return
	}

	if t.setForeground(unix.Getpgrp()) && t.modes != nil && !t.usedByPipeline {
		withSIGTTOUIgnored(func() {
			// If this fails, the user can reset the terminal.
			_ = unix.IoctlSetTermios(int(t.file.Fd()), setModes, t.modes)
		})
	}
}

// reclaimForPipeline moves this program's process group to the foreground without restoring the terminal
// modes, and reports whether the group is now in the foreground. It takes the terminal from the job or from a
// descendant's group, as with a nested zooctl, but never from the calling shell.
func (t *terminal) reclaimForPipeline(group, mainProcess int) bool {
	owner := t.foregroundGroup()
	if t.givenToJob && (owner == group || owner == mainProcess || hasDescendantIn(mainProcess, owner)) && t.setForeground(unix.Getpgrp()) {
		t.givenToJob, t.usedByPipeline = false, true
	}
	return t.inForeground()
}

// setForeground makes group the foreground group. It returns false if group is not in the terminal's session.
func (t *terminal) setForeground(group int) (ok bool) {
	withSIGTTOUIgnored(func() { ok = t.tcsetpgrp(group) == nil })
	return ok
}

// allowBackgroundWrite briefly ignores SIGTTOU in case this program caused s itself. After 'stty tostop', printing
// a message from the background raises SIGTTOU, and the write would be retried forever.
func (t *terminal) allowBackgroundWrite(s syscall.Signal) {
	if modes := t.readModes(); s == syscall.SIGTTOU && modes != nil && modes.Lflag&unix.TOSTOP != 0 {
		withSIGTTOUIgnored(func() { time.Sleep(time.Millisecond) })
	}
}

func (t *terminal) tcsetpgrp(group int) error {
	return unix.IoctlSetPointerInt(int(t.file.Fd()), unix.TIOCSPGRP, group)
}

func (t *terminal) close() {
	if t != nil {
		t.stopRequests()
		_ = t.file.Close()
	}
}
