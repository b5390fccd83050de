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

	schedule := waitreason.Schedule{Delay: positionDelay, Interval: positionInterval}
	return schedule.Show(c.Stderr, func(ctx context.Context) (string, error) {
		p, isWaiting := r.position(ctx, conn)
		if !isWaiting {
			return "", nil
		}

		r.shownHolder = p.holder
		return p.statusText(time.Now()), nil
	})
}

// logPosition prints a notice whenever this session's queue position changes, until stop is called.
func (r *Request) logPosition(c Client, conn *ops.Conn) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		logged := ""
		for pause := positionDelay; await.Sleep(ctx, pause); pause = positionInterval {
			p, isWaiting := r.position(ctx, conn)
			if isWaiting && p.logText() != logged {
				logged = p.logText()
				c.Notice(logged)
			}
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}

// position is a waiter's place in a queue.
type position struct {
	path          string
	place         int // 1 for the first waiter
	holder        string
	holderArrived time.Time // when the holder joined the queue
}

// statusText describes p for the status line. The path comes last, because a narrow window cuts off the end.
func (p position) statusText(now time.Time) string {
	age := now.Sub(p.holderArrived).Round(time.Second)
	return fmt.Sprintf("%s in line behind %s (which arrived %v ago) at %s", ordinal(p.place), p.holder, age, p.path)
}

// logText describes p for --verbose.
func (p position) logText() string {
	return fmt.Sprintf("%s: %s in line behind %s", p.path, ordinal(p.place), p.holder)
}

// position returns the session's position in the first queue in which it is waiting. It ignores errors,
// which the lock request reports.
func (r *Request) position(ctx context.Context, conn *ops.Conn) (p position, isWaiting bool) {
	for _, path := range r.Paths {
		queue, err := r.Resource.listQueue(ctx, conn, path)
		if err != nil {
			break
		}
		if p, isWaiting := positionIn(path, queue, conn.SessionID()); isWaiting {
			return p, true
		}
	}
	return position{}, false
}

// positionIn returns a session's position in the queue at path.
func positionIn(path string, queue []recipes.Queued, session int64) (p position, isWaiting bool) {
	i := slices.IndexFunc(queue, func(q recipes.Queued) bool { return q.Stat.EphemeralOwner == session })
	if i < 1 || queue[i].First {
		return position{}, false
	}

	first := queue[0]
	holder := cmp.Or(strings.TrimSpace(first.Who), fmt.Sprintf("session 0x%x", uint64(first.Stat.EphemeralOwner)))
	return position{path: path, place: i, holder: holder, holderArrived: first.Stat.Created()}, true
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
