// Package waitreason tells the user why a command is still waiting.
package waitreason

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const startWorker hints.Hint = "waiting for one to start; run `zooctl pool worker {pool} -- COMMAND` to start a worker"

const (
	firstReportDelay = time.Second // shorter waits are not explained
	pollInterval     = 3 * time.Second
)

// Reason returns why a command is still waiting, or "" if there is nothing to report.
type Reason func(context.Context) (string, error)

// Report passes the reason to notice whenever it changes, until stop is called. It ignores errors: the wait
// itself reports them.
func Report(reason Reason, notice func(string)) (stop func()) {
	return Schedule{Delay: firstReportDelay, Interval: pollInterval}.Report(reason, notice)
}

// Report is like the function [Report], on this schedule.
func (s Schedule) Report(reason Reason, notice func(string)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		last := ""
		for pause := s.Delay; await.Sleep(ctx, pause); pause = s.Interval {
			text, err := reason(ctx)
			if err != nil || text == last {
				continue
			}
			last = text
			if text != "" {
				notice(text)
			}
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}

// NoWorker returns a Reason that reports when a pool has no workers.
func NoWorker(conn *ops.Conn, pool string) Reason {
	return func(ctx context.Context) (string, error) {
		workers, err := countChildren(ctx, conn, ops.Join(pool, recipelayout.PoolWorkers))
		if err != nil || workers > 0 {
			return "", err
		}
		return "the pool " + pool + " has no worker; " + startWorker.With(pool), nil
	}
}

// Limits on the number of names in a message. The list of barrier members is longer, because the user needs it to
// find the missing ones.
const (
	maxHoldersListed = 10
	maxMembersListed = 100
)

// PermitHolders returns a Reason that lists the current holders of a semaphore. Unlike [recipes.Permits], it does not
// read the waiters, because every one of them may be doing the same.
func PermitHolders(conn *ops.Conn, semaphore string) Reason {
	permits := ops.Join(semaphore, recipelayout.Permits)

	return OnChange(conn, []string{permits}, func(ctx context.Context, _ []ops.Stat) (string, error) {
		holders, err := recipes.Contenders(ctx, conn, permits)
		if err != nil || len(holders) == 0 {
			return "", err
		}

		data, _, err := conn.Get(ctx, semaphore)
		if err != nil {
			return "", err
		}
		limit, _ := recipelayout.ParseCount(data)

		origin := func(q recipes.Queued) recipelayout.Origin {
			return recipelayout.Origin{Session: q.Stat.EphemeralOwner, Czxid: q.Stat.Czxid}
		}
		holders = recipelayout.PermitHolders(holders, origin, limit, recipelayout.FirstWaiter{Unread: true})

		var names []string
		for _, h := range holders {
			names = append(names, h.Who)
		}
		return "waiting for a permit of " + semaphore + ", held by " + listNames(names, maxHoldersListed), nil
	})
}

// listNames returns up to limit quoted names, followed by "and N more" if any were omitted.
func listNames(names []string, limit int) string {
	var listed []string
	for _, name := range names[:min(len(names), limit)] {
		listed = append(listed, fmt.Sprintf("%.100q", strings.TrimSpace(name)))
	}
	if more := len(names) - len(listed); more > 0 {
		listed = append(listed, fmt.Sprint("and ", more, " more"))
	}
	return strings.Join(listed, ", ")
}
