package subprocess

import (
	"cmp"
	"errors"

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
	return &failure.Failure{Op: op, Path: path, Err: &lockLostError{why}, Hint: hint}
}

// lockLostError reports a lost lock. It deliberately has no Unwrap method, so that the exit code is 79 (lock
// lost) whatever the cause.
type lockLostError struct{ cause error }

func (l *lockLostError) Error() string        { return "lost while running: " + l.cause.Error() }
func (l *lockLostError) Is(target error) bool { return target == failure.ErrExpired }
