package rollback

import (
	"context"
	"sync"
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

// AwaitOldLeases blocks until the process may compete for a lease on the server. If ctx is done first, it
// returns the cause.
func AwaitOldLeases(ctx context.Context, server string) error {
	if left := OldLeasesLeft(server); left > 0 && !await.Sleep(ctx, left) {
		return context.Cause(ctx)
	}
	return nil
}
