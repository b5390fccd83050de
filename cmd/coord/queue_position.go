package coord

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const (
	queuePositionDelay = 300 * time.Millisecond // a lock that is acquired at once has no queue to show
	lookInterval       = 2 * time.Second
	maxLine            = 79 // a longer line would not be overwritten
)

// showQueuePosition shows the place of this session in the queue at path until quiet is called: on a
// terminal in one line that changes, or else, with --verbose, in a line for each change.
func showQueuePosition(a *cli.App, conn *ops.Conn, path string, h *lockRequest) (quiet func()) {
	if a.Quiet || (!a.CanPrompt() && !h.verbose) {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		said, wait := "", queuePositionDelay
		for {
			select {
			case <-time.After(wait):
			case <-ctx.Done():
				if a.CanPrompt() && said != "" {
					fmt.Fprint(a.Err, "\r\x1b[K")
				}
				return
			}
			wait = lookInterval
			place, since := h.place(ctx, conn, append([]string{path}, h.others...))
			switch {
			case place == "" || (place == said && !a.CanPrompt()):
			case a.CanPrompt():
				line := []rune(fmt.Sprintf("%s, there for %v", place, time.Since(since).Round(time.Second)))
				fmt.Fprint(a.Err, "\r\x1b[K"+render.Escape(string(line[:min(len(line), maxLine)])))
				said = place
			default:
				a.Notice(place)
				said = place
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// place describes the place of the session in the first of the queues at paths in which it waits. It
// ignores errors: the request for the lock reports them.
func (h *lockRequest) place(ctx context.Context, conn *ops.Conn, paths []string) (place string, since time.Time) {
	look := recipes.Queue
	if h.queue != nil {
		look = h.queue
	}
	for _, path := range paths {
		queue, err := look(ctx, conn, path)
		if err != nil {
			break
		}
		if place, since := placeIn(queue, conn.SessionID()); place != "" {
			return path + ": " + place, since
		}
	}
	return "", since
}

// placeIn describes the place of a session in a queue, and returns since when the first client is
// there. If the session does not wait, place is "".
func placeIn(queue []recipes.Queued, session int64) (place string, since time.Time) {
	i := slices.IndexFunc(queue, func(q recipes.Queued) bool { return q.Stat.EphemeralOwner == session })
	if i < 1 || queue[i].First {
		return "", since
	}
	who := strings.TrimSpace(queue[0].Who)
	if who == "" {
		who = "session " + cli.OwnerOf(&queue[0].Stat)
	}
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

// warnOfShortSession warns if the session timeout is too short for a lock.
func warnOfShortSession(a *cli.App, conn *ops.Conn) {
	if why := recipes.Short(a.Line.Target.SessionTimeout, conn.SessionTimeout()); why != "" {
		a.Notice(why)
	}
}
