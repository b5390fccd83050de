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
// are no IDs. The bar is followed by the counts, and by the remaining time or the reason why a task cannot start.
func PoolProgress(conn *ops.Conn, path string, ids []string) Reason {
	var (
		pace     pace
		obstacle string
		stuck    bool
		nextRead time.Time
	)

	return func(ctx context.Context) (string, error) {
		n, err := countTasks(ctx, conn, path, ids)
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

		if stuck {
			pace.restart(now, n.finished)
		}
		if left := pace.timeLeft(now, n.finished, n.total); left > 0 {
			return fmt.Sprintf("%v, about %v left", n, left), nil
		}
		return strings.TrimSuffix(n.String()+"; "+obstacle, "; "), nil
	}
}

// taskCounts is the progress of a batch. Dead tasks also count as finished.
type taskCounts struct{ dead, finished, total int }

// String returns a progress bar and the counts. The bar shows successful tasks as "=" and dead tasks as "x".
func (n taskCounts) String() string {
	filled := barWidth * n.finished / max(n.total, 1)
	if n.dead == 0 {
		return fmt.Sprintf("[%-*s] %d of %d finished", barWidth, strings.Repeat("=", filled), n.finished, n.total)
	}

	// Even a single dead task among thousands gets a mark.
	crosses := max(barWidth*n.dead/n.total, 1)
	bar := strings.Repeat("=", max(filled-crosses, 0)) + strings.Repeat("x", crosses)
	return fmt.Sprintf("[%-*s] %d of %d finished, %d dead", barWidth, bar, n.finished, n.total, n.dead)
}

func countTasks(ctx context.Context, conn *ops.Conn, path string, ids []string) (taskCounts, error) {
	if len(ids) > 0 {
		return countNamedTasks(ctx, conn, path, ids)
	}

	children := make(map[string]int)
	for _, dir := range []string{recipelayout.PoolDone, recipelayout.PoolDead, recipelayout.PoolTasks} {
		n, err := countChildren(ctx, conn, ops.Join(path, dir))
		if err != nil {
			return taskCounts{}, err
		}
		children[dir] = n
	}

	dead := children[recipelayout.PoolDead]
	finished := children[recipelayout.PoolDone] + dead
	return taskCounts{dead: dead, finished: finished, total: finished + children[recipelayout.PoolTasks]}, nil
}

func countNamedTasks(ctx context.Context, conn *ops.Conn, path string, ids []string) (taskCounts, error) {
	unfinished, _, err := conn.Children(ctx, ops.Join(path, recipelayout.PoolTasks))
	if err != nil {
		return taskCounts{}, err
	}
	finished := slices.DeleteFunc(slices.Clone(ids), memberOf(unfinished))
	n := taskCounts{finished: len(finished), total: len(ids)}
	if n.finished == 0 {
		return n, nil
	}

	dead, _, err := conn.Children(ctx, ops.Join(path, recipelayout.PoolDead))
	if err != nil {
		return taskCounts{}, err
	}
	n.dead = n.finished - len(slices.DeleteFunc(finished, memberOf(dead)))
	return n, nil
}

// memberOf sorts names, and returns a function that reports whether a name is among them.
func memberOf(names []string) func(string) bool {
	slices.Sort(names)
	return func(name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	}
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
