//go:build !linux

package load

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// alarm wakes a worker at the planned time of a request.
type alarm struct{}

func newAlarm(context.Context) *alarm { return &alarm{} }

func (*alarm) wait(ctx context.Context, d time.Duration) bool { return await.Sleep(ctx, d) }

func (*alarm) close() {}
