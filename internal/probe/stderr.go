package probe

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"
)

const (
	// maxLineBytes is how much of a line of stderr is logged.
	maxLineBytes = 200

	// stderrWait limits the wait for the end of a failed check's stderr, which a daemon may keep open.
	stderrWait = time.Second
)

// stderrError is the failure of a check that has written to stderr. Its message omits the line, because shards
// publish their errors in ZooKeeper, and the line may contain a secret.
type stderrError struct {
	error
	line string
}

func (e *stderrError) Unwrap() error { return e.error }

// Describe returns the message of a failed check for the local log. Unlike the error's own message, it includes the
// line that [CaptureStderr] has attached.
func Describe(err error) string {
	if e, ok := errors.AsType[*stderrError](err); ok {
		return fmt.Sprintf("%v (stderr: %q)", err, e.line)
	}
	return err.Error()
}

// withStderrOf returns err with the line of stderr that is attached to other, if there is one.
func withStderrOf(err, other error) error {
	if e, ok := errors.AsType[*stderrError](other); ok {
		return &stderrError{err, e.line}
	}
	return err
}

// CaptureStderr calls check with a file for the stderr of its command. If check fails, the last line of that output
// is attached to the error for [Describe].
func CaptureStderr(check func(stderr *os.File) error) error {
	r, w, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNotRun, err)
	}

	// Reading continues after the check, so that a daemon that it has started neither blocks nor gets SIGPIPE.
	var last lastLine
	done := make(chan struct{})
	go func() { // exits when the last process has closed the pipe
		defer close(done)
		defer r.Close()
		_, _ = io.Copy(&last, r) // the line is optional
	}()

	err = check(w)
	_ = w.Close()
	if err == nil {
		return nil
	}

	select {
	case <-done:
	case <-time.After(stderrWait):
	}

	if line := last.String(); line != "" {
		return &stderrError{err, line}
	}
	return err
}

// lastLine is a writer that keeps the start of the last line that is not blank. It is safe for concurrent use.
type lastLine struct {
	mu      sync.Mutex
	line    []byte
	isEnded bool // the next visible character starts a new line
	isCut   bool
}

func (l *lastLine) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, b := range p {
		isBlank := b == ' ' || b == '\t'
		switch {
		case b == '\n' || b == '\r':
			l.isEnded = true
		case l.isEnded && isBlank:
		case l.isEnded:
			l.line = append(l.line[:0], b)
			l.isEnded = false
			l.isCut = false
		case len(l.line) < maxLineBytes:
			l.line = append(l.line, b)
		default:
			l.isCut = true
		}
	}
	return len(p), nil
}

func (l *lastLine) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	line := bytes.TrimSpace(l.line)
	if l.isCut {
		return string(bytes.ToValidUTF8(line, nil)) + "…"
	}
	return string(line)
}
