package queue

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// checkIdentity fails if a different item now has this item's name.
//
// If the entries' parent is deleted and recreated, the sequence numbers restart, so a new item can reuse an
// old name. A transaction cannot compare a czxid, so this check precedes each write attempt.
func (i *Item) checkIdentity(ctx context.Context) error {
	if i.watch.isCurrent() {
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

// entryWatch is the watch set on an entry when it was claimed. As long as it has not fired, checkIdentity
// need not reread the entry.
type entryWatch struct {
	at          time.Time // zero if the read has failed
	change      <-chan ops.Event
	reconnected <-chan struct{}
}

// maxWatchAge limits how long a watch is trusted, because a stalled connection delays its event.
const maxWatchAge = time.Second

// isCurrent reports whether the entry is still the one that was read.
func (s entryWatch) isCurrent() bool {
	select {
	case <-s.reconnected:
		return false
	default:
		return len(s.change) == 0 && time.Since(s.at) < maxWatchAge
	}
}
