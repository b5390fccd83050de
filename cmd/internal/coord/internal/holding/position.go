package holding

import (
	"context"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
)

const (
	positionDelay    = 300 * time.Millisecond // delay before the first update, so that short waits print nothing
	positionInterval = 2 * time.Second
)

// showPosition shows this session's queue position until hide is called. On a terminal it uses a status line.
// With Verbose, a script gets a line for each change instead.
func (r *Request) showPosition(c Client, conn *ops.Conn) (hide func()) {
	current := r.followPosition(conn)
	schedule := waitreason.Schedule{Delay: positionDelay, Interval: positionInterval}

	if r.Verbose && !c.Interactive {
		return schedule.Report(func(ctx context.Context) (string, error) {
			// Report skips an error. After an empty text, it would log the same position again.
			p, err := current(ctx)
			if err != nil || !p.isWaiting() {
				return "", err
			}
			return p.logText(), nil
		}, c.Notice)
	}

	// xargs, 'while read' and a script's & redirect stdin, and they are how people start many waiters. The status
	// lines of those waiters would erase the output of the running job.
	if !c.Interactive {
		return func() {}
	}

	return schedule.Show(c.Stderr, func(ctx context.Context) (string, error) {
		p, _ := current(ctx) // the lock request reports errors
		if !p.isWaiting() {
			return "", nil
		}

		r.shownHolder = p.holder
		return p.statusText(time.Now()), nil
	})
}

// followPosition returns a reader for the session's position in the first queue in which it is waiting.
func (r *Request) followPosition(conn *ops.Conn) positionReader {
	var readers []positionReader
	for _, path := range r.Paths {
		readers = append(readers, r.Resource.follow(conn, path))
	}

	return func(ctx context.Context) (position, error) {
		for _, read := range readers {
			if p, err := read(ctx); err != nil || p.isWaiting() {
				return p, err
			}
		}
		return position{}, nil
	}
}

// position is a waiter's place in a queue.
type position struct {
	path          string
	place         int // 1 for the first waiter
	holder        string
	holderArrived time.Time // when the holder joined the queue
}

func (p position) isWaiting() bool { return p.place > 0 }

// statusText describes p for the status line. The path comes last, because a narrow window cuts off the end.
func (p position) statusText(now time.Time) string {
	age := now.Sub(p.holderArrived).Round(time.Second)
	return fmt.Sprintf("%s in line behind %s (which arrived %v ago) at %s", ordinal(p.place), p.holder, age, p.path)
}

// logText describes p for --verbose.
func (p position) logText() string {
	return fmt.Sprintf("%s: %s in line behind %s", p.path, ordinal(p.place), p.holder)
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
