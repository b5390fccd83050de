// Package failure has the errors that logic returns to the command line, which shows them with a hint and an exit
// code.
package failure

import (
	"errors"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
)

const readHelp hints.Hint = "`zooctl help {command}` explains it"

// Failure is what a command reports when no package below has named the operation and its path.
type Failure struct {
	Op, Path string
	Err      error
	Hint     string // replaces the hint from the table of outcomes
	HintFlag string // the flag that Hint suggests, unless it begins with it; the hint is left out if the command lacks it, or has got it
}

func (f *Failure) Error() string { return Label(f.Op, f.Path) + f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// UsageError is a line that cannot be understood: exit code 64.
type UsageError struct {
	Reason string
	Hint   string
}

func (e *UsageError) Error() string { return e.Reason }

// HelpHint points to the help of a command, such as "lock run".
func HelpHint(command string) string { return readHelp.With(strings.Fields(command)) }

var (
	// ErrNotWritten means that a file could not be created or written, on a full disk for example.
	ErrNotWritten = errors.New("cannot write the file")
	// ErrInput is input, on stdin or in a file, that a command cannot use.
	ErrInput = errors.New("bad input")
	// ErrTimedOut is the end of --timeout.
	ErrTimedOut = errors.New("timed out")
	// ErrNotConfirmed means that the user has not said yes.
	ErrNotConfirmed = errors.New("not confirmed")
	// ErrExpired is the end of a session that held ephemeral znodes.
	ErrExpired = errors.New("the session is lost")
	// ErrNoJob means that no job of the shell has the given number.
	ErrNoJob = errors.New("no such job")
)

// Label returns the beginning of a message: the operation and its path.
func Label(op, path string) string {
	label := strings.TrimSpace(op + " " + path)
	if label == "" {
		return ""
	}
	return label + ": "
}

// Reported is the exit status of a line that has reported its failure itself.
type Reported int

func (Reported) Error() string { return "reported" }

// Exit returns the error of a command that has reported its failure itself.
func Exit(code int) error {
	if code == 0 {
		return nil
	}
	return Reported(code)
}
