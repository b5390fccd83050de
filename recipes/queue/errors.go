package queue

import (
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Errors returned by this package. Test for them with errors.Is. Most of them also match a more general error
// from package recipes, lease or ops.
var (
	// ErrOptions means that the layout does not support an option.
	ErrOptions = errors.New("option not supported by this layout")
	// ErrEmpty means that there is no item to take. It matches [recipes.ErrWaitTimeout].
	ErrEmpty = newError(recipes.ErrWaitTimeout, "there is nothing to take")
	// ErrNone means that the queue does not exist, because nothing was pushed yet. It matches ErrEmpty.
	ErrNone = newError(ErrEmpty, "there is no queue yet")
	// ErrFull means that the queue has too many items. It matches [recipes.ErrBusy].
	ErrFull = newError(recipes.ErrBusy, "the queue is full")
	// ErrTooLong means that an item has too many bytes. It matches [ops.ErrTooLarge].
	ErrTooLong = newError(ops.ErrTooLarge, "the item is too large")
	// ErrNotClaimed means that the claim on an item was lost, so that another consumer may have it. It matches
	// [lease.ErrDeleted].
	ErrNotClaimed = newError(lease.ErrDeleted, "the claim on the item is gone")
	// ErrClaimUnconfirmed means that a claim request got no reply and was abandoned. It may have been counted
	// as an attempt, so the error matches [ops.ErrOutcomeUnknown].
	ErrClaimUnconfirmed = errtext.New(ops.ErrOutcomeUnknown, "no server answered the request to claim an item; the item stays in the queue")
	// ErrDeadLetter means that a worker with WorkOptions.UntilEmpty has finished, and that the queue has a dead letter
	// that is newer than the worker. Any worker may have written it.
	ErrDeadLetter = errors.New("an item has failed permanently and is now a dead letter")
	// ErrBad means that there is unexpected data under the path of a queue. It matches [recipes.ErrBadData].
	ErrBad = newError(recipes.ErrBadData, "unexpected data under the path of the queue")
	// ErrLayout means that the existing items use a different [Layout] than the one requested. It matches
	// ErrBad.
	ErrLayout = newError(ErrBad, "the queue uses a different layout")
)

// queueError is an error that originates in this package. It wraps kind but has its own message.
type queueError struct {
	text string
	kind error
}

func newError(kind error, format string, args ...any) error {
	return &queueError{fmt.Sprintf(format, args...), kind}
}

func (e *queueError) Error() string { return e.text }
func (e *queueError) Unwrap() error { return e.kind }

// noNodeAsErrNone maps ErrNoNode to ErrNone, so that consumers treat a missing queue as empty and wait for
// the first push.
func noNodeAsErrNone(err error) error {
	if errors.Is(err, ops.ErrNoNode) {
		return ErrNone
	}
	return err
}

// Refused reports whether err originated in this package rather than in the servers.
func Refused(err error) bool {
	_, ok := errors.AsType[*queueError](err)
	return ok || errors.Is(err, ErrOptions)
}
