package waitreason

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const barWidth = 15

// Reading a backlog takes a request per task, so the pause between two reads grows with the number of tasks.
const (
	minBacklogPause     = 2 * time.Second
	backlogPausePerTask = 5 * time.Millisecond
)

// PoolProgress returns a Reason that draws a progress bar for the tasks with the given IDs, or for all tasks if there
// are no IDs. The bar is followed by the remaining time, or by the reason why a task cannot start.
func PoolProgress(conn *ops.Conn, path string, ids []string) Reason {
	var (
		pace     pace
		obstacle string
		stuck    bool
		nextRead time.Time
	)
	return func(ctx context.Context) (string, error) {
		finished, total, err := countTasks(ctx, conn, path, ids)
		if err != nil {
			return "", err
		}
		now := time.Now()
		if now.After(nextRead) {
			backlog, err := ReadBacklog(ctx, conn, path)
			if err != nil {
				return "", err
			}
			obstacle, stuck = backlog.obstacle(ids)
			nextRead = now.Add(max(minBacklogPause, time.Duration(len(backlog.order))*backlogPausePerTask))
		}
		text := fmt.Sprintf("[%-*s] %d of %d finished", barWidth, strings.Repeat("=", barWidth*finished/max(total, 1)), finished, total)
		if stuck {
			pace.restart(now, finished)
		}
		if left := pace.timeLeft(now, finished, total); left > 0 {
			return fmt.Sprintf("%s, about %v left", text, left), nil
		}
		return strings.TrimSuffix(text+"; "+obstacle, "; "), nil
	}
}

func countTasks(ctx context.Context, conn *ops.Conn, path string, ids []string) (finished, total int, err error) {
	if len(ids) > 0 {
		return countNamedTasks(ctx, conn, path, ids)
	}
	for _, dir := range []string{recipelayout.PoolDone, recipelayout.PoolDead, recipelayout.PoolTasks} {
		n, err := countChildren(ctx, conn, ops.Join(path, dir))
		if err != nil {
			return 0, 0, err
		}
		finished, total = total, total+n // the last znode holds the unfinished tasks
	}
	return finished, total, nil
}

func countNamedTasks(ctx context.Context, conn *ops.Conn, path string, ids []string) (finished, total int, err error) {
	unfinished, _, err := conn.Children(ctx, ops.Join(path, recipelayout.PoolTasks))
	slices.Sort(unfinished)
	for _, id := range ids {
		if _, found := slices.BinarySearch(unfinished, id); !found {
			finished++
		}
	}
	return finished, len(ids), err
}

// pace estimates the remaining time from the tasks that finish during the wait. Earlier results say nothing about the rate.
type pace struct {
	start, lastProgress time.Time
	atStart, finished   int
}

func (p *pace) restart(now time.Time, finished int) { *p = pace{now, now, finished, finished} }

// timeLeft records a sample. It returns 0 if there is no estimate, or if the estimated time has passed.
func (p *pace) timeLeft(now time.Time, finished, total int) time.Duration {
	if p.start.IsZero() || finished < p.finished { // another client may delete results
		p.restart(now, finished)
	}
	if finished > p.finished {
		p.lastProgress, p.finished = now, finished
	}
	perTask := p.lastProgress.Sub(p.start) / time.Duration(max(finished-p.atStart, 1))
	return max(perTask*time.Duration(total-finished)-now.Sub(p.lastProgress), 0).Round(time.Second)
}
