package queue

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// checkIdentity fails if another item has taken the name of this one.
//
// If the entries are deleted, the sequence numbers start again, and a new item can have the name of an old one. A
// transaction cannot compare a czxid, so this comes before each attempt.
func (i *Item) checkIdentity(ctx context.Context) error {
	if i.sighting.isCurrent() {
		return nil
	}
	stat, exists, err := i.q.c.Exists(ctx, i.Path())
	switch {
	case err != nil && !errors.Is(err, ops.ErrNoAuth):
		return err
	case exists && stat.Czxid != i.created:
		return &ops.Error{Op: "stat", Path: i.Path(), Err: ops.ErrNoNode}
	}
	return nil
}

// sighting is the claim's read of an entry, with a watch. Until that fires, it says as much as another read would.
type sighting struct {
	at          time.Time // zero if the read has failed
	change      <-chan ops.Event
	reconnected <-chan struct{}
}

// maxSightingAge limits the trust in a watch: a stalled connection withholds its event.
const maxSightingAge = time.Second

// isCurrent reports whether the entry is still the one that was read.
func (s sighting) isCurrent() bool {
	select {
	case <-s.reconnected:
		return false
	default:
		return len(s.change) == 0 && time.Since(s.at) < maxSightingAge
	}
}
