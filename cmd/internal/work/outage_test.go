package work

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

func TestQueuePushIsNotRetriedIfItMayHaveSucceeded(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{
		ops.ErrSessionExpired: true, ops.ErrConnLost: true, ops.ErrNoAuth: false,
		errors.Join(ops.ErrOutcomeUnknown, ops.ErrSessionExpired): false,
	} {
		assert.Equal(t, want, wroteNothing(err), "wroteNothing(%q)", err)
	}
}
