package work

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/ops"
)

func TestPushOfUnknownOutcomeIsNotRepeated(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{
		ops.ErrSessionExpired: true, ops.ErrConnLost: true, ops.ErrNoAuth: false,
		errors.Join(ops.ErrOutcomeUnknown, ops.ErrSessionExpired): false,
	} {
		if got := wroteNothing(err); got != want {
			t.Errorf("%v: repeated: %v", err, got)
		}
	}
}
