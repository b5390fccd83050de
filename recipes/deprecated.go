package recipes

import (
	"context"

	"github.com/zooctl/zooctl/ops"
)

// ErrWaited is the old name of [ErrWaitTimeout].
//
// Deprecated: use ErrWaitTimeout.
var ErrWaited = ErrWaitTimeout

// Again is the old name of [ShouldRetry].
//
// Deprecated: use ShouldRetry.
func Again(ctx context.Context, err error) bool { return ShouldRetry(ctx, err) }

// Queue is the old name of [Contenders].
//
// Deprecated: use Contenders.
func Queue(ctx context.Context, c *ops.Conn, path string) ([]Queued, error) {
	return Contenders(ctx, c, path)
}
