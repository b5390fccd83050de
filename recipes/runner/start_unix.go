//go:build unix

package runner

import (
	"bufio"
	"errors"
	"io"
	"os"
	"runtime"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/internal/errtext"
)

// start starts the command in a group of its own. The goroutine that forks
// stays on its thread until the command has ended, because Linux sends the
// parent-death signal when the thread that forked ends, not the process
// (golang.org/issue/27505). It ends with the command: Run reads its changes
// to the last.
func (r *run) start(path string) error {
	files, err := r.pipes.files(r.Stdin, r.Stdout, r.Stderr)
	if err != nil {
		r.pipes.abandon()
		return startError(r.Argv[0], err)
	}
	attr := &os.ProcAttr{Dir: r.Dir, Env: r.Env, Files: files, Sys: &syscall.SysProcAttr{Setpgid: true}}
	if r.guard == nil {
		dieWithParent(attr.Sys, syscall.SIGKILL)
	} else {
		dieWithParent(attr.Sys, syscall.SIGTERM) // the guard does the rest
	}
	r.tty.foreground(attr.Sys, r.Stdin, r.Stdout)

	r.changes = make(chan syscall.WaitStatus)
	type started struct {
		pid int
		err error
	}
	begun := make(chan started, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		restore := r.tty.allowStops()
		p, done, err := startProcess(path, r.Argv, attr)
		restore()
		if err != nil {
			begun <- started{err: err}
			return
		}
		defer done()
		begun <- started{pid: p.Pid}
		report(p.Pid, r.changes)
		_ = p.Release() // it is reaped, so this releases the handle only
	}()
	s := <-begun
	if s.err != nil {
		r.pipes.abandon()
		return explainScript(path, startError(r.Argv[0], s.err))
	}
	r.group = s.pid
	r.inform()
	r.pipes.started()
	return nil
}

// report sends each stop and the end of process pid. os.Process.Wait does not report a stop. It waits
// for the whole group of pid, to reap adopted orphans while the command runs; Run reaps those that
// are left afterwards.
func report(pid int, changes chan<- syscall.WaitStatus) {
	target := -pid // the group
	for {
		var status syscall.WaitStatus
		got, err := syscall.Wait4(target, &status, syscall.WUNTRACED, nil)
		switch {
		case err == syscall.EINTR:
			continue
		case err != nil && target != pid:
			target = pid // it has left its group
			continue
		case err != nil: // another part of the program has reaped it, so its status is unknown
			status = syscall.WaitStatus(0xff << 8)
		case got != pid:
			continue
		}
		changes <- status
		if !status.Stopped() {
			return
		}
	}
}

// explainScript says why the kernel reports a script as missing that exists.
func explainScript(path string, err error) error {
	if !errors.Is(err, ErrNotFound) {
		return err
	}
	f, failed := os.Open(path)
	if failed != nil {
		return err
	}
	defer f.Close()
	const maxLine = 256                                                     // as much as Linux reads
	line, _ := bufio.NewReader(io.LimitReader(f, maxLine)).ReadString('\n') // a cut line has the name, too
	line, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(line)
	switch {
	case !isScript || len(words) == 0:
		return err
	case len(words) == 1 && strings.HasSuffix(line, "\r\n"):
		return errtext.New(ErrNotFound, "%s: its #! line ends with CRLF; save it with LF", path)
	}
	if _, failed := os.Stat(words[0]); failed == nil {
		return err
	}
	return errtext.New(ErrNotFound, "%s: its interpreter %q is missing", path, words[0])
}
