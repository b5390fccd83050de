package subprocess

import (
	"cmp"
	"errors"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// LeaseLostError returns the failure of a job that has lost its lock, permit or leadership at path.
func LeaseLostError(op, path string, o runner.Outcome) error {
	why := cmp.Or(o.LostErr, failure.ErrExpired)
	hint := "the command exited before another client could take over"
	if o.Overdue || o.Unsignalled || errors.Is(why, lease.ErrDeleted) || errors.Is(why, ops.ErrSessionExpired) {
		hint = "another client may have taken over while the command was still running"
	}
	return &failure.Failure{Op: op, Path: path, Err: &lockLostError{heldBy(op), why}, Hint: hint}
}

// lockLostError reports a lost lock. It deliberately has no Unwrap method, so that the exit code is 79 (lock
// lost) whatever the cause.
type lockLostError struct {
	held  string // what was lost, such as "the lock"
	cause error
}

func (l *lockLostError) Error() string {
	return l.held + " was lost while running: " + l.cause.Error()
}

func (l *lockLostError) Is(target error) bool { return target == failure.ErrExpired }

// heldBy returns a description of what a command holds while its job runs. For example, it returns "the lock" if
// op is "lock run".
func heldBy(op string) string {
	switch recipe, _, _ := strings.Cut(op, " "); recipe {
	case "lock":
		return "the lock"
	case "elect":
		return "the leadership"
	case "semaphore":
		return "the permit"
	case "barrier", "group":
		return "the membership"
	}
	return "the job's lease"
}
