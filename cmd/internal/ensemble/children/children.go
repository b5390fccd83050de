// Package children lists, counts and sorts children as people see them: without keepers, and node-2 before node-10.
package children

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// restFactor is the pause after a read as a multiple of the read's duration. A znode with many
// children that change constantly thus takes a tenth of a server's time at most.
const restFactor = 9

// List holds the children of a znode at one moment.
type List struct {
	Names []string // sorted

	events   <-chan ops.Event
	nextRead time.Time
}

// Watch reads the children of path. The watch lasts until the first change or the end of ctx.
func Watch(ctx context.Context, conn *ops.Conn, path string) (List, error) {
	began := time.Now()
	names, _, events, err := conn.ChildrenW(ctx, path)
	if err != nil {
		return List{}, err
	}
	names = Visible(names)
	slices.Sort(names)
	rest := restFactor * time.Since(began)
	return List{Names: names, events: events, nextRead: time.Now().Add(rest)}, nil
}

// Stale receives one event when the list has changed or its watch has ended.
func (l List) Stale() <-chan ops.Event { return l.events }

// Rest returns how long to wait before the next read that the user has not asked for.
func (l List) Rest() time.Duration { return max(0, time.Until(l.nextRead)) }
