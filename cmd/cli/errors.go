package cli

import (
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
)

type (
	// Failure is what a command reports when no package below has named the operation and its path.
	Failure = failure.Failure
	// UsageError is a line that cannot be understood: exit code 64.
	UsageError = failure.UsageError
	// Reported is the exit status of a line that has reported its failure itself.
	Reported = failure.Reported
)

var (
	// ErrNotWritten means that a file could not be created or written, on a full disk for example.
	ErrNotWritten = failure.ErrNotWritten
	// ErrInput is input, on stdin or in a file, that a command cannot use.
	ErrInput = failure.ErrInput
	// ErrExpired is the end of a session that held ephemeral znodes.
	ErrExpired = failure.ErrExpired
	// ErrNoJob means that no job has the given number.
	ErrNoJob = failure.ErrNoJob
)

// Label returns the beginning of a message: the operation and its path.
func Label(op, path string) string { return failure.Label(op, path) }

// FileError returns err as a failure to read the file that a flag names.
func FileError(flag, name string, err error) error { return failure.FileError(flag, name, err) }

// InputFileError returns err as a failure to read the file that an argument names.
func InputFileError(name string, err error) error { return failure.InputFileError(name, err) }

// WriteError returns err as a failure to write the file that a flag names.
func WriteError(flag, name string, err error) error { return failure.WriteError(flag, name, err) }

// Unreadable returns err as a failure to read a file that the message names already.
func Unreadable(err error) error { return failure.Unreadable(err) }

// Exit returns the error of a command that has reported its failure itself.
func Exit(code int) error { return failure.Exit(code) }

// Worst returns the exit code of a command that has ended with all of codes, one for each part of its work.
func Worst(codes []int) int { return outcome.Worst(codes) }

// SignalBase plus the number of a signal is the exit code of a command that the signal has ended.
const SignalBase = exit.Signal
