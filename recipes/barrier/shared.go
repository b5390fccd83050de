package barrier

import (
	"errors"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// ErrOther is a path with other data, or with processes that wait for another number.
var ErrOther = errtext.New(recipes.ErrBadData, "the path is used for another barrier")

// maxCheckBytes is the size of the check of one member in a request, without the path of the
// barrier.
const maxCheckBytes = 80

// checkSize refuses a number of members that one transaction cannot check.
func checkSize(path string, n int) error {
	if n < 1 {
		return errtext.New(ops.ErrBadArguments, "%d members: want 1 or more", n)
	}
	if most := ops.MaxRequest / (len(path) + maxCheckBytes); n > most {
		return errtext.New(ops.ErrTooLarge, "%d members do not fit into one request; the limit is %d", n, most)
	}
	return nil
}

// isConflict reports whether a transaction was refused because another process was faster, so
// that the state must be read again.
func isConflict(err error) bool {
	for _, kind := range []error{ops.ErrNoNode, ops.ErrBadVersion, ops.ErrNodeExists} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

func errOther(path, format string, args ...any) error {
	return &ops.Error{Op: "barrier", Path: path, Err: errtext.New(ErrOther, format, args...)}
}
