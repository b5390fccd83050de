package ops

import (
	"context"

	"github.com/zooctl/zooctl/ops/internal/catchup"
	"github.com/zooctl/zooctl/ops/wire"
)

// catchUpHook lets a Tail be passed to [catchup.Of] without an exported field or method.
type catchUpHook = catchup.Hook[Notice, Visit]

// catchUpTail implements [catchup.Tail].
type catchUpTail struct{ tail *Tail }

// Err returns [ErrMissed] if the Tail has ended or overflowed.
func (c catchUpTail) Err() error {
	select {
	case <-c.tail.ended:
		return ErrMissed
	default:
	}

	c.tail.mu.Lock()
	defer c.tail.mu.Unlock()
	if c.tail.overflowed {
		return ErrMissed
	}
	return nil
}

// Drain removes the pending notices.
func (c catchUpTail) Drain() ([]Notice, int64) {
	notices, seen, _ := c.tail.takeNotices() // Err reports an overflow
	return notices, seen.Zxid
}

// ReadAtOnce reads znodes over the Tail's connection. Unlike a bulk read, it spends no round trips on estimating the
// size of the replies, so it reserves the whole budget. It does not retry.
func (c catchUpTail) ReadAtOnce(ctx context.Context, paths []string, withACL bool) ([]*Visit, error) {
	all, err := newVisits("read", paths)
	if err != nil {
		return nil, err
	}
	if err := pacerOf(ctx).wait(ctx, len(all)); err != nil {
		return nil, err
	}

	release, err := c.tail.c.budget.reserve(ctx, replyBudget)
	if err != nil {
		return nil, err
	}
	defer release()

	p := readPass{bulkReader: bulkReader{c: c.tail.c}, reads: []wire.Op{wire.OpGetData}}
	if withACL {
		p.reads = append(p.reads, wire.OpGetACL)
	}
	_, err = p.readPipelined(ctx, c.tail.transport, all)
	return all, err
}
