package queue

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// A push of the release 37b91ebb creates a persistent ticket, and deletes it along with adding its item. It takes a
// missing ticket for success, so only one that has been left for ticketLifetime may be deleted.
const (
	ticketPrefix   = "ticket-"
	ticketLifetime = 24 * time.Hour
)

// listOldTickets returns the paths of some tickets with an old date in their name. It reads them only before the first
// push.
func (q *Queue) listOldTickets(ctx context.Context) (paths []string) {
	q.mu.Lock()
	first := q.last == ""
	q.mu.Unlock()
	if !first {
		return nil
	}
	names, _, _ := q.c.Children(ctx, q.sidePath(recipelayout.QueuePushing)) // a later push tries again
	for _, name := range names {
		if strings.HasPrefix(name, ticketPrefix) && name < ticketPrefix+day(time.Now(), -1) && len(paths) < maxInFlight {
			paths = append(paths, q.sidePath(recipelayout.QueuePushing, name))
		}
	}
	return paths
}

// removeOldTickets deletes the tickets that are older than lifetime by the servers' clock, which the mark of the last
// push shows.
func (q *Queue) removeOldTickets(ctx context.Context, paths []string, lifetime time.Duration) {
	if len(paths) == 0 {
		return
	}
	found, err := q.c.ReadAll(ctx, slices.Concat([]string{q.markPath()}, paths), ops.Want{Stat: true})
	if err != nil || found[0].Err != nil {
		return
	}
	_ = forEachConcurrently(found[1:], func(i int, f *ops.Found) error { // a later push tries again
		if f.Err != nil || found[0].Stat.Mtime-f.Stat.Ctime < lifetime.Milliseconds() {
			return nil
		}
		return q.c.Delete(ctx, paths[i], ops.Any)
	})
}
