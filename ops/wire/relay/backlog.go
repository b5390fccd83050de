package relay

import (
	"context"
	"sync/atomic"
)

const (
	// maxBacklog is where a link stops reading its client. A server goes on accepting requests while their replies are
	// delayed or not read, and a handler may keep a copy of each until then.
	maxBacklog = 32 << 20
	// pendingBytes is about what a handler remembers of a request, besides the contents of its frame.
	pendingBytes = 512
)

// backlog measures the requests of a link that wait for their replies.
type backlog struct {
	bytes  atomic.Int64
	shrunk chan struct{} // it has fallen below maxBacklog
}

func newBacklog() *backlog { return &backlog{shrunk: make(chan struct{}, 1)} }

func (b *backlog) add(frameSize int) { b.bytes.Add(int64(frameSize) + pendingBytes) }

func (b *backlog) remove(frameSize int) {
	size := int64(frameSize) + pendingBytes
	if left := b.bytes.Add(-size); left < maxBacklog && left+size >= maxBacklog {
		select {
		case b.shrunk <- struct{}{}:
		default:
		}
	}
}

// awaitRoom calls flush before it waits.
func (b *backlog) awaitRoom(ctx context.Context, flush func() error) {
	for b.bytes.Load() >= maxBacklog && ctx.Err() == nil && flush() == nil {
		select {
		case <-b.shrunk:
		case <-ctx.Done():
		}
	}
}
