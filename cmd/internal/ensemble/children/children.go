// Package children lists, counts and sorts child znodes for display. It hides the placeholder znodes that
// recipes create, and sorts in natural order (node-2 before node-10).
package children

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/completion"
	"github.com/zooctl/zooctl/ops"
)

// cooldownFactor is the pause after a read, as a multiple of the read's duration. Rereading a large,
// constantly changing child list therefore takes at most a tenth of a server's time.
const cooldownFactor = 9

// List holds the children of a znode at one moment.
type List struct {
	Names []string // sorted

	events   <-chan ops.Event
	nextRead time.Time
}

// Watch reads the children of path and sets a watch, which lasts until the first change or until ctx is done.
func Watch(ctx context.Context, conn *ops.Conn, path string) (List, error) {
	began := time.Now()
	names, _, events, err := conn.ChildrenW(ctx, path)
	if err != nil {
		return List{}, err
	}
	names = Visible(names)
	slices.Sort(names)
	rest := cooldownFactor * time.Since(began)
	return List{Names: names, events: events, nextRead: time.Now().Add(rest)}, nil
}

// Stale returns a channel that receives one event when the list changes or the watch is cancelled.
func (l List) Stale() <-chan ops.Event { return l.events }

// Cooldown returns how long to wait before the next automatic refresh.
func (l List) Cooldown() time.Duration { return max(0, time.Until(l.nextRead)) }

// ReportToCompletion tells the shell's line editor that a child list is unknown, unless err is a definite answer.
func ReportToCompletion(ctx context.Context, err error) {
	if !errors.Is(err, ops.ErrNoNode) && !errors.Is(err, ops.ErrNoAuth) && !errors.Is(err, ops.ErrBadPath) {
		completion.Report(ctx, completion.Failed)
	}
}
