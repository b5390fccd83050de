//go:build linux || darwin

// Package ptytest runs programs on a pseudo-terminal for tests. [Start] launches a program, [Terminal.Send] types
// input, and [Terminal.Expect] waits for output. The package records raw bytes and does not emulate a screen.
package ptytest

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
)

// waitTimeout is the limit for every wait.
const waitTimeout = 2 * time.Minute

// maxFailureOutput is the maximum length of the output in a failure message, in bytes.
const maxFailureOutput = 4000

// Terminal is a pseudo-terminal with a program running on it. Its methods fail the test on error.
type Terminal struct {
	Cmd *exec.Cmd

	t           testing.TB
	master, tty *os.File
	fd          int // master's file descriptor
	savedState  *term.State

	mu   sync.Mutex
	seen bytes.Buffer
	done chan struct{}
}

// Start runs cmd on a terminal of 24 rows and 80 columns. The program is killed when the test finishes.
func Start(t testing.TB, cmd *exec.Cmd) *Terminal {
	t.Helper()
	return StartSized(t, cmd, 24, 80)
}

// StartSized is like [Start] with the given terminal size.
func StartSized(t testing.TB, cmd *exec.Cmd, rows, columns uint16) *Terminal {
	t.Helper()
	master, tty, err := ptyproc.Open()
	if err != nil {
		t.Fatal(err)
	}

	// Fd puts a file into blocking mode, in which Close cannot interrupt a read. Use a non-blocking duplicate
	// instead.
	fd, err := unix.FcntlInt(master.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = master.Close() // the duplicate is used
	if err := unix.SetNonblock(fd, true); err != nil {
		t.Fatal(err)
	}

	k := &Terminal{Cmd: cmd, t: t, master: os.NewFile(uintptr(fd), "master"), tty: tty, fd: fd, done: make(chan struct{})}
	k.Resize(rows, columns)
	k.Note()

	cmd.Stdin = tty
	cmd.Stdout = tty
	cmd.Stderr = tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	go k.read() // until the terminal is closed
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it has usually exited already
		_ = cmd.Wait()
		k.Close()
		<-k.done
	})
	return k
}

func (tm *Terminal) read() {
	defer close(tm.done)
	b := make([]byte, 4096)
	for {
		n, err := tm.master.Read(b)
		tm.mu.Lock()
		tm.seen.Write(b[:n])
		tm.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// Close closes the pseudo-terminal, as if its window were closed.
func (tm *Terminal) Close() {
	_ = tm.tty.Close()
	_ = tm.master.Close()
}

// Resize changes the size of the window.
func (tm *Terminal) Resize(rows, columns uint16) {
	tm.t.Helper()
	if err := unix.IoctlSetWinsize(tm.fd, unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: columns}); err != nil {
		tm.t.Fatal(err)
	}
}

// Send types text.
func (tm *Terminal) Send(text string) {
	tm.t.Helper()
	if _, err := io.WriteString(tm.master, text); err != nil {
		tm.t.Fatal(err)
	}
}

// Answer sends the terminal's reply to a query. Unlike [Terminal.Send] it ignores errors, since the program
// may have exited.
func (tm *Terminal) Answer(text string) { _, _ = io.WriteString(tm.master, text) }

// Expect waits until text appears in the output, and discards the output through the match. Colour sequences
// in the output are ignored unless text contains an escape character. A line break after a space is ignored too,
// because zooctl wraps its messages there.
func (tm *Terminal) Expect(text string) {
	tm.t.Helper()
	tm.Until("output of "+text, func() bool {
		tm.mu.Lock()
		defer tm.mu.Unlock()
		end, found := findMatchEnd(tm.seen.Bytes(), text)
		tm.seen.Next(end)
		return found
	})
}

var colourPattern = regexp.MustCompile(`^\x1b\[[0-9;]*m`)

// findMatchEnd returns the offset after the first occurrence of text in output.
func findMatchEnd(output []byte, text string) (int, bool) {
	exact := strings.Contains(text, "\x1b")
	for start := 0; start <= len(output); start++ {
		at, rest := start, text
		for rest != "" && at < len(output) {
			if output[at] == rest[0] {
				at, rest = at+1, rest[1:]
			} else if !exact && at > start && output[at] == '\x1b' && colourPattern.Match(output[at:]) {
				at += len(colourPattern.Find(output[at:]))
			} else if at > start && bytes.HasPrefix(output[at-1:], []byte(" \r\n")) {
				at += len("\r\n")
			} else {
				break
			}
		}
		if rest == "" {
			return at, true
		}
	}
	return 0, false
}

// Seen returns the output that has not been discarded.
func (tm *Terminal) Seen() string {
	tm.mu.Lock()
	defer tm.mu.Unlock()
	return tm.seen.String()
}

// Until waits until ok returns true. what names the condition for the failure message.
func (tm *Terminal) Until(what string, ok func() bool) {
	tm.t.Helper()
	for end := time.Now().Add(waitTimeout); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			seen := tm.Seen()
			tm.t.Fatalf("timed out waiting for %s; last terminal output: %q", what, seen[max(0, len(seen)-maxFailureOutput):])
		}
	}
}

// Note saves the current terminal settings, so that [Terminal.Ends] can check that the program restored them.
func (tm *Terminal) Note() {
	tm.t.Helper()
	var err error
	if tm.savedState, err = term.GetState(int(tm.tty.Fd())); err != nil {
		tm.t.Fatal(err)
	}
}

// Ends waits for the program to exit and returns its exit code, or 128+n after signal n. If the terminal is
// still open, Ends also checks that it has the settings saved by [Terminal.Note].
func (tm *Terminal) Ends() int {
	tm.t.Helper()
	timer := time.AfterFunc(waitTimeout, func() { _ = tm.Cmd.Process.Kill() })
	defer timer.Stop()
	_ = tm.Cmd.Wait() // the exit code is returned below
	if after, err := term.GetState(int(tm.tty.Fd())); err == nil && !reflect.DeepEqual(after, tm.savedState) {
		tm.t.Errorf("the terminal settings were not restored:\n%+v\n%+v", tm.savedState, after)
	}
	return Status(tm.Cmd.ProcessState)
}

// Status returns the exit status like a shell: 128+n after signal n.
func Status(p *os.ProcessState) int {
	if s, ok := p.Sys().(syscall.WaitStatus); ok && s.Signaled() {
		return 128 + int(s.Signal())
	}
	return p.ExitCode()
}
