package holding

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const (
	positionDelay    = 300 * time.Millisecond // delay before the first update, so that short waits print nothing
	positionInterval = 2 * time.Second
	maxLineWidth     = 79 // a longer line could wrap, and then could not be updated in place
)

// showPosition shows this session's queue position until hide is called. On a terminal it updates one line in
// place. Otherwise, with Verbose, it prints a line for each change.
func (r *Request) showPosition(c Client, conn *ops.Conn) (hide func()) {
	onTerminal := c.Terminal != nil
	if !onTerminal && !r.Verbose {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		shown, wait := "", positionDelay
		for {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
				if onTerminal && shown != "" {
					fmt.Fprint(c.Terminal, "\r\x1b[K")
				}
				return
			}
			wait = positionInterval
			position, since := r.position(ctx, conn)
			switch {
			case position == "" || (position == shown && !onTerminal):
			case onTerminal:
				line := []rune(fmt.Sprintf("%s, there for %v", position, time.Since(since).Round(time.Second)))
				fmt.Fprint(c.Terminal, "\r\x1b[K"+render.Escape(string(line[:min(len(line), maxLineWidth)])))
				shown = position
			default:
				c.Notice(position)
				shown = position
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
