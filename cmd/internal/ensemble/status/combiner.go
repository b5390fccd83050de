package status

import (
	"context"
	"sync"

	"github.com/zooctl/zooctl/ops"
)

const (
	// maxIndependentReaders is the number of readers that need not wait for each other. The session's reply budget has
	// room for only so many separate reads, because each must assume the worst about the size of its first reply.
	maxIndependentReaders = 16

	// maxConcurrentBatch is the largest number of znodes that are read concurrently with other reads. Larger reads are
	// serialized, or their pending requests would exceed the server's limit.
	maxConcurrentBatch = 8
)

// combiner merges the reads of many concurrent readers. It waits until every reader has asked for its next znodes,
// and then reads them in bulk. The number of round trips thus depends on the steps that one recipe needs, and hardly
// on the number of recipes.
type combiner struct {
	ctx   context.Context
	conn  *ops.Conn
	large sync.Mutex // held during a large read

	mu      sync.Mutex
	readers int // number of readers that have not left
	waiting int // number of readers with paths in pending
	pending map[ops.Want]*batch
}

// batch is one call of [ops.Conn.ReadAll].
type batch struct {
	paths []string
	done  chan struct{} // closed when found and err are set
	found []ops.Found
	err   error
}

// newCombiner returns a combiner for a number of readers. Each of them must call leave after its last read.
func newCombiner(ctx context.Context, conn *ops.Conn, readers int) *combiner {
	return &combiner{ctx: ctx, conn: conn, readers: readers, pending: make(map[ops.Want]*batch)}
}

// readAll is like [ops.Conn.ReadAll].
func (c *combiner) readAll(paths []string, want ops.Want) ([]ops.Found, error) {
	c.mu.Lock()
	b := c.pending[want]
	if b == nil {
		b = &batch{done: make(chan struct{})}
		c.pending[want] = b
	}
	first := len(b.paths)
	b.paths = append(b.paths, paths...)
	c.waiting++
	c.sendIfComplete()
	c.mu.Unlock()

	<-b.done
	if b.err != nil {
		return nil, b.err
	}
	return b.found[first : first+len(paths)], nil
}

// leave tells the combiner not to wait for a reader any more.
func (c *combiner) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readers--
	c.sendIfComplete()
}

// sendIfComplete starts the pending batches, unless they should wait for more readers. The caller must hold c.mu.
func (c *combiner) sendIfComplete() {
	if c.waiting < c.readers && c.readers > maxIndependentReaders {
		return
	}

	for want, b := range c.pending {
		go c.send(b, want) // the batch's readers wait for it
	}
	clear(c.pending)
	c.waiting = 0
}

func (c *combiner) send(b *batch, want ops.Want) {
	defer close(b.done)

	if len(b.paths) > maxConcurrentBatch {
		c.large.Lock()
		defer c.large.Unlock()
	}
	b.found, b.err = c.conn.ReadAll(c.ctx, b.paths, want)
}
