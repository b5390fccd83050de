package rollback

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// oldLeasesEnd maps a server to the time at which the leases from before its data loss have ended. It belongs
// to the process, because the session that detects the loss does not survive it.
var oldLeasesEnd sync.Map

// RecordOldLeases notes that the servers have forgotten leases whose jobs may run for another timeout.
func RecordOldLeases(servers []string, timeout time.Duration) {
	for _, server := range servers {
		oldLeasesEnd.Store(server, time.Now().Add(timeout))
	}
}

// OldLeasesLeft returns how long jobs may still run under leases that the server has forgotten.
func OldLeasesLeft(server string) time.Duration {
	value, _ := oldLeasesEnd.Load(server)
	end, _ := value.(time.Time)
	return max(time.Until(end), 0)
}

type noticeKey struct{}

// WithNotice returns a context under which [AwaitOldLeases] explains its wait to notify. Concurrent waits, as for
// the keys of a shard member, share one message.
func WithNotice(ctx context.Context, notify func(string)) context.Context {
	var reported atomic.Value
	return context.WithValue(ctx, noticeKey{}, func(server string) {
		if end, _ := oldLeasesEnd.Load(server); reported.Swap(end) != end {
			notify(fmt.Sprintf("waiting %v, because jobs from before the data loss may still be running", OldLeasesLeft(server).Round(time.Second)))
		}
	})
}

// AwaitOldLeases blocks until the process may compete for a lease on the server. If ctx is done first, it
// returns the cause.
func AwaitOldLeases(ctx context.Context, server string) error {
	left := OldLeasesLeft(server)
	if report, ok := ctx.Value(noticeKey{}).(func(string)); ok && left >= time.Second {
		report(server)
	}
	if left > 0 && !await.Sleep(ctx, left) {
		return context.Cause(ctx)
	}
	return nil
}
