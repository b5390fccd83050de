package work

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// producer pushes items to a queue, and continues on a new session after an outage.
type producer struct {
	app         *cli.App
	sessions    *target.Sessions
	location    queue.Place
	opts        queue.PushOptions
	outageLimit time.Duration

	queue  *queue.Queue
	conn   *ops.Conn // the session that queue is tied to
	pushed int       // number of items that the servers have confirmed
}

// newProducer returns a producer that begins on the session first. The caller must close it.
func newProducer(ctx context.Context, a *cli.App, first *ops.Conn, at queue.Place, opts queue.PushOptions) (*producer, error) {
	limit, err := outageLimit(ctx, a)
	if err != nil {
		return nil, err
	}

	p := &producer{
		app:         a,
		location:    at,
		opts:        opts,
		outageLimit: max(limit, opts.Wait),
	}
	if err := p.open(first); err != nil {
		return nil, err
	}

	p.sessions = a.Sessions.Keep(ctx, false)
	p.sessions.Borrow(first)
	return p, nil
}

func (p *producer) close() { p.sessions.Close() }

// open ties p.queue to conn.
func (p *producer) open(conn *ops.Conn) error {
	if conn == p.conn {
		return nil
	}

	q, err := queue.Open(conn, p.location)
	if err != nil {
		return err
	}
	p.queue, p.conn = q, conn
	return nil
}

// pushStdin pushes the items on stdin as they arrive. If there are none, it creates the queue.
func (p *producer) pushStdin(ctx context.Context, stdinItems stdinFlags) error {
	return stdinItems.forEachBatch(p.app, func(batch [][]byte) error {
		if len(batch) == 0 {
			return writeThroughOutages(ctx, p.sessions, p.outageLimit, func(conn *ops.Conn) error {
				return createEmptyQueue(ctx, conn, p.location.Path)
			})
		}

		end := p.pushed + len(batch)
		err := p.push(ctx, batch)
		return describeUnconfirmed(err, p.pushed, end-p.pushed)
	})
}

// push adds the items in order.
func (p *producer) push(ctx context.Context, items [][]byte) error {
	for len(items) > 0 {
		n := 0
		err := writeThroughOutages(ctx, p.sessions, p.outageLimit, func(conn *ops.Conn) (err error) {
			n, err = p.pushOn(ctx, conn, items)

			// Slow consumers can stretch one call beyond the outage limit. After progress, the next round
			// therefore handles the outage, with a limit of its own.
			if n > 0 && wroteNothing(err) {
				return nil
			}
			return err
		})

		p.pushed += n
		if err != nil || n == 0 { // an item with a duplicate ID is skipped
			return err
		}
		items = items[n:]
	}
	return nil
}

// pushOn makes one attempt on conn, and returns how many items it has added.
func (p *producer) pushOn(ctx context.Context, conn *ops.Conn, items [][]byte) (int, error) {
	if err := p.open(conn); err != nil {
		return 0, err
	}

	reason := func(context.Context) (string, error) {
		if !conn.Connected() {
			return "waiting for a server", nil
		}
		return "waiting for room in the queue " + p.location.Path, nil
	}
	defer waitreason.Show(p.app.IO.Err, p.app.IO.Quiet || p.opts.Wait == 0, reason)()

	return p.queue.PushInBatches(ctx, items, p.opts)
}

// createEmptyQueue creates the queue's znode if it is missing. An empty znode is an empty queue in every layout.
func createEmptyQueue(ctx context.Context, conn *ops.Conn, path string) error {
	isUnknown := func(err error) bool { return errors.Is(err, ops.ErrOutcomeUnknown) }
	return ops.Retry(ctx, isUnknown, func() error { // safe to retry: a duplicate create is rejected
		_, exists, err := conn.Exists(ctx, path)
		if err == nil && !exists {
			_, err = conn.Recipe(path).Create(ctx, path, nil, ops.CreateOptions{Parents: true})
		}
		if errors.Is(err, ops.ErrNodeExists) {
			return nil
		}
		return err
	})
}
