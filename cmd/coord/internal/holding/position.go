package holding

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const (
	positionDelay    = 300 * time.Millisecond // delay before the first update, so that short waits print nothing
	positionInterval = 2 * time.Second
)

// showPosition shows this session's queue position until hide is called. On a terminal it uses a status line.
// With Verbose, a script gets a line for each change instead.
func (r *Request) showPosition(c Client, conn *ops.Conn) (hide func()) {
	if r.Verbose && !c.Interactive {
		return r.logPosition(c, conn)
	}

	// xargs, 'while read' and a script's & redirect stdin, and they are how people start many waiters. The status
	// lines of those waiters would erase the output of the running job, and each would poll the whole queue.
	if !c.Interactive {
		return func() {}
	}

	schedule := waitreason.Schedule{Delay: waitreason.ShowDelay, Interval: positionInterval}
	if c.Interactive {
		schedule.Delay = positionDelay
	}
	return schedule.Show(c.Stderr, func(ctx context.Context) (string, error) {
		position, since := r.position(ctx, conn)

		// A script may run zooctl beside other commands. A line with a running clock would be redrawn all the
		// time, and would erase their unfinished lines.
		if position == "" || !c.Interactive {
			return position, nil
		}
		return fmt.Sprintf("%s, there for %v", position, time.Since(since).Round(time.Second)), nil
	})
}

// logPosition prints a notice whenever this session's queue position changes, until stop is called.
func (r *Request) logPosition(c Client, conn *ops.Conn) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		logged := ""
		for pause := positionDelay; await.Sleep(ctx, pause); pause = positionInterval {
			position, _ := r.position(ctx, conn)
			if position != "" && position != logged {
				c.Notice(position)
				logged = position
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// position describes the session's position in the first queue in which it is waiting. It ignores errors,
// which the lock request reports.
func (r *Request) position(ctx context.Context, conn *ops.Conn) (position string, since time.Time) {
	for _, path := range r.Paths {
		queue, err := r.Resource.listQueue(ctx, conn, path)
		if err != nil {
			break
		}
		if position, since := positionIn(queue, conn.SessionID()); position != "" {
			return path + ": " + position, since
		}
	}
	return "", since
}

// positionIn describes a session's position in a queue, and returns when the first client joined the queue.
// The description is "" if the session is not waiting.
func positionIn(queue []recipes.Queued, session int64) (position string, since time.Time) {
	i := slices.IndexFunc(queue, func(q recipes.Queued) bool { return q.Stat.EphemeralOwner == session })
	if i < 1 || queue[i].First {
		return "", since
	}
	who := cmp.Or(strings.TrimSpace(queue[0].Who), fmt.Sprintf("session 0x%x", uint64(queue[0].Stat.EphemeralOwner)))
	return ordinal(i) + " in line behind " + who, queue[0].Stat.Created()
}

func ordinal(n int) string {
	suffix := "th"
	if n%100 < 11 || n%100 > 13 {
		switch n % 10 {
		case 1:
			suffix = "st"
		case 2:
			suffix = "nd"
		case 3:
			suffix = "rd"
		}
	}
	return fmt.Sprint(n) + suffix
}
