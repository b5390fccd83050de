// Package failure defines the errors that command logic returns to package cli, which prints them with a hint
// and maps them to exit codes.
package failure

import (
	"errors"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
)

const readHelp hints.Hint = "run `zooctl help {command}` for usage"

// Failure adds the operation and path to an error that does not already carry them.
type Failure struct {
	Op, Path string
	Err      error
	Hint     string // overrides the default hint from package outcome
	// HintFlag is the flag that Hint suggests, unless Hint starts with it. Hint is omitted if that flag is unavailable
	// or already set.
	HintFlag string
}

func (f *Failure) Error() string { return Label(f.Op, f.Path) + f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// UsageError reports an invalid command line (exit code 64).
type UsageError struct {
	Reason string
	Hint   string
}

func (e *UsageError) Error() string { return e.Reason }

// HelpHint returns a hint that points to the help page of command, such as "lock run".
func HelpHint(command string) string { return readHelp.With(strings.Fields(command)) }

var (
	// ErrNotWritten means that a file could not be created or written, on a full disk for example.
	ErrNotWritten = errors.New("cannot write the file")
	// ErrInput means that the input from stdin or a file is invalid.
	ErrInput = errors.New("bad input")
	// ErrContextField means that the configuration file, or a context in it, has an unknown field.
	ErrContextField = errors.New("unknown field in a context")
	// ErrTimedOut means that --timeout has expired.
	ErrTimedOut = errors.New("timed out")
	// ErrNotConfirmed means that the user did not confirm the operation.
	ErrNotConfirmed = errors.New("not confirmed")
	// ErrExpired means that a session that held ephemeral znodes has expired.
	ErrExpired = errors.New("the session is lost")
	// ErrNoJob means that no job of the shell has the given number.
	ErrNoJob = errors.New("no such job")
	// ErrAdminServer means that a server's AdminServer did not run a command. The client port may still work.
	ErrAdminServer = errors.New("the AdminServer is unavailable")
)

// Label returns the "OP PATH: " prefix of an error message, or "" if both are empty.
func Label(op, path string) string {
	label := strings.TrimSpace(op + " " + path)
	if label == "" {
		return ""
	}
	return label + ": "
}

// Reported is the exit code of a command that has already printed its error.
type Reported int

func (Reported) Error() string { return "reported" }

// Exit returns an error that makes the command exit with code and print nothing. It returns nil for 0.
func Exit(code int) error {
	if code == 0 {
		return nil
	}
	return Reported(code)
}
