package waitreason

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
)

const (
	// arrivalsLeadTime is how long before its deadline a waiter lists the members of a barrier.
	arrivalsLeadTime = 500 * time.Millisecond
	// arrivalsTimeout limits how long the list may delay a timeout error.
	arrivalsTimeout = 2 * time.Second
)

// ReportArrivalsOnTimeout runs wait, which waits at a barrier until ctx is done. If wait times out, the members
// that arrived are passed to notice. self is the name of this member.
//
// Members often share a time limit and withdraw together, so they are also listed shortly before the deadline.
func ReportArrivalsOnTimeout(ctx context.Context, conn *ops.Conn, path, self string, notice func(string), wait func() (timedOut bool)) {
	var earlier []status.Client
	var wg sync.WaitGroup
	waiting, stop := context.WithCancel(ctx)
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) > arrivalsLeadTime {
		wg.Go(func() {
			if await.Sleep(waiting, time.Until(deadline)-arrivalsLeadTime) {
				earlier, _ = status.BarrierWaiters(waiting, conn, path)
			}
		})
	}

	timedOut := wait()
	stop()
	wg.Wait()
	if !timedOut || !conn.Connected() {
		return
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), arrivalsTimeout)
	defer cancel()
	remaining, ok := status.BarrierWaiters(ctx, conn, path)
	if !ok {
		return
	}

	names := []string{self}
	for _, member := range slices.Concat(earlier, remaining) {
		names = append(names, cmp.Or(member.Who, "session "+member.Session))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	notice(fmt.Sprintf("processes that arrived at %s (%d): %s", path, len(names), listNames(names, maxMembersListed)))
}
