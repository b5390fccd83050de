package cli

import (
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
)

type (
	// Failure adds the operation and path to an error that does not already carry them.
	Failure = failure.Failure
	// UsageError reports an invalid command line (exit code 64).
	UsageError = failure.UsageError
	// Reported is the exit code of a command that has already printed its error.
	Reported = failure.Reported
)

var (
	// ErrNotWritten means that a file could not be created or written, on a full disk for example.
	ErrNotWritten = failure.ErrNotWritten
	// ErrInput means that the input from stdin or a file is invalid.
	ErrInput = failure.ErrInput
	// ErrExpired means that a session that held ephemeral znodes has expired.
	ErrExpired = failure.ErrExpired
	// ErrNoJob means that no job has the given number.
	ErrNoJob = failure.ErrNoJob
)

// Label returns the "OP PATH: " prefix of an error message.
func Label(op, path string) string { return failure.Label(op, path) }

// FileError wraps an error from reading the file given by a flag.
func FileError(flag, name string, err error) error { return failure.FileError(flag, name, err) }

// WriteError wraps an error from writing the file given by a flag.
func WriteError(flag, name string, err error) error { return failure.WriteError(flag, name, err) }

// Unreadable wraps a file read error without the file name, for messages that already include it.
func Unreadable(err error) error { return failure.Unreadable(err) }

// Exit returns an error that sets the exit code without printing anything, for a command that has already
// reported its failure.
func Exit(code int) error { return failure.Exit(code) }

// Worst combines the exit codes of a command's steps into the most severe one.
func Worst(codes []int) int { return outcome.Worst(codes) }

// SignalBase plus a signal number is the exit code of a command terminated by that signal.
const SignalBase = exit.Signal
