package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// pingInterval is the ping interval that keeps the sessions of a sessionPool alive.
const pingInterval = sessionTimeout / 4

// sessionPool is a large set of sessions that watch one znode and are otherwise idle.
type sessionPool struct {
	servers  []string
	path     string
	sessions []*rawSession

	mu      sync.Mutex
	changed sync.Cond // broadcast after each received frame or read error
	events  int
	replies int
	err     error // the error of the first reader that failed
	closed  bool

	stop chan struct{}
	wg   sync.WaitGroup
}

func newSessionPool(servers []string, path string) *sessionPool {
	c := &sessionPool{servers: servers, path: path, stop: make(chan struct{})}
	c.changed.L = &c.mu
	c.wg.Go(c.keepAlive) // runs until close
	return c
}

// grow opens sessions until there are n, spread over the servers.
func (p *sessionPool) grow(ctx context.Context, n int) error {
	const abreast = 16
	fresh := make([]*rawSession, n-len(p.sessions))
	errs := make([]error, abreast)
	var wg sync.WaitGroup
	for w := range abreast {
		wg.Go(func() {
			for i := w; i < len(fresh) && errs[w] == nil; i += abreast {
				fresh[i] = &rawSession{addr: p.servers[i%len(p.servers)], replyTimeout: sessionTimeout}
				errs[w] = fresh[i].connect(ctx)
			}
		})
	}
	wg.Wait()
	if err := firstError(errs); err != nil {
		return err
	}

	for _, r := range fresh {
		if err := r.conn.SetDeadline(time.Time{}); err != nil {
			return err
		}
		p.wg.Go(func() { p.readFrames(r) }) // exits when the connection is closed
	}

	p.mu.Lock()
	p.sessions = append(p.sessions, fresh...)
	p.mu.Unlock()
	return nil
}

// readFrames counts the frames that a session receives.
func (p *sessionPool) readFrames(r *rawSession) {
	var frame []byte
	for {
		var err error
		frame, err = wire.ReadFrame(r.conn, wire.DefaultMaxFrame, frame)
		var h wire.ReplyHeader
		d := wire.NewDecoder(frame)
		if err == nil {
			h.Decode(&d)
		}

		p.mu.Lock()
		switch {
		case err != nil:
			if p.err == nil && !p.closed {
				p.err = err
			}
		case h.Xid == wire.XidNotification:
			p.events++
		case h.Xid != wire.XidPing:
			p.replies++
		}
		p.changed.Broadcast()
		p.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// setWatches sets a data watch and a child watch from every session.
func (p *sessionPool) setWatches(ctx context.Context) error {
	p.mu.Lock()
	want := p.replies + 2*len(p.sessions)
	p.mu.Unlock()

	for _, r := range p.sessions {
		if err := r.send(wire.OpGetData, &wire.PathWatchRequest{Path: p.path, Watch: true}); err != nil {
			return err
		}
		if err := r.send(wire.OpGetChildren2, &wire.PathWatchRequest{Path: p.path, Watch: true}); err != nil {
			return err
		}
	}

	return p.waitUntil(ctx, func() bool { return p.replies >= want })
}

// expectedEvents returns the total event count that is reached once every watch has fired.
func (p *sessionPool) expectedEvents() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.events + 2*len(p.sessions)
}

// waitForEvents blocks until the sessions have received the given total number of watch events.
func (p *sessionPool) waitForEvents(ctx context.Context, events int) error {
	return p.waitUntil(ctx, func() bool { return p.events >= events })
}

// waitUntil waits until done returns true. It calls done with p.mu held.
func (p *sessionPool) waitUntil(ctx context.Context, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, ensembleTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() {
		// Without the mutex, the broadcast could come between the check of ctx and Wait, and be lost.
		p.mu.Lock()
		defer p.mu.Unlock()
		p.changed.Broadcast()
	})
	defer stop()

	p.mu.Lock()
	defer p.mu.Unlock()
	for !done() {
		if p.err != nil {
			return fmt.Errorf("watching session: %w", p.err)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("received only %d watch events and %d replies: %w", p.events, p.replies, context.Cause(ctx))
		}
		p.changed.Wait()
	}
	return nil
}

// keepAlive sends pings on all sessions until p.stop is closed.
func (p *sessionPool) keepAlive() {
	t := time.NewTicker(pingInterval)
	defer t.Stop()
	for {
		select {
		case <-p.stop:
			return
		case <-t.C:
		}

		p.mu.Lock()
		all := p.sessions
		p.mu.Unlock()
		for _, r := range all {
			_, _ = r.conn.Write(wire.Frame(&wire.RequestHeader{Xid: wire.XidPing, Op: wire.OpPing})) // readFrames reports a broken connection
		}
	}
}

// close closes all connections and waits for their reader goroutines.
func (p *sessionPool) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	close(p.stop)
	for _, r := range p.sessions {
		_ = r.conn.Close() // disconnect would clear r.conn, which the goroutines still use
	}
	p.wg.Wait()
}

// send writes one request without waiting for the reply.
func (r *rawSession) send(op wire.Op, body wire.Record) error {
	_, err := r.conn.Write(wire.Frame(&wire.RequestHeader{Xid: r.conn.NextXid(op), Op: op}, body))
	return err
}

// treeLoader populates a tree quickly by pipelining multi requests.
type treeLoader struct {
	rawSession

	createdCount map[string]int // the number of znodes, by subtree
	parentCount  int
}

// A treeLoader sends createsPerMulti creates in each multi, and keeps up to loaderInFlight multis in flight.
const (
	createsPerMulti = 200
	loaderInFlight  = 8
)

// fill creates znodes until the subtree at the given path contains count of them. If width is positive, they
// are grouped under intermediate parents, width znodes to a group. Otherwise they are all direct children.
func (l *treeLoader) fill(ctx context.Context, below string, count, width int) error {
	if l.createdCount == nil {
		l.createdCount = make(map[string]int)
	}

	value := bytes.Repeat([]byte("v"), valueSize)
	var ops []wire.MultiOp
	waiting := 0
	add := func(path string) error {
		ops = append(ops, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, Data: value, ACL: wire.WorldACL()}})
		if len(ops) < createsPerMulti {
			return nil
		}
		return l.submit(ctx, &ops, &waiting, loaderInFlight-1)
	}

	for ; l.createdCount[below] < count; l.createdCount[below]++ {
		path := fmt.Sprintf("%s/%07d", below, l.createdCount[below])
		if width > 0 {
			if l.createdCount[below]%width == 0 {
				l.parentCount++
				if err := add(fmt.Sprintf("%s/%05d", below, l.parentCount)); err != nil {
					return err
				}
				l.createdCount[below]++
			}
			path = fmt.Sprintf("%s/%05d/%07d", below, l.parentCount, l.createdCount[below])
		}
		if err := add(path); err != nil {
			return err
		}
	}

	return l.submit(ctx, &ops, &waiting, 0)
}

// submit sends ops as one multi. It then reads replies until *waiting, the number of multis in flight, is at
// most limit.
func (l *treeLoader) submit(ctx context.Context, ops *[]wire.MultiOp, waiting *int, limit int) error {
	if err := l.conn.SetDeadline(time.Now().Add(ensembleTimeout)); err != nil {
		return err
	}

	if len(*ops) > 0 {
		if err := l.send(wire.OpMulti, &wire.MultiRequest{Ops: *ops}); err != nil {
			return err
		}
		*ops = (*ops)[:0]
		*waiting++
	}

	for ; *waiting > limit; *waiting-- {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		frame, err := wire.ReadFrame(io.Reader(l.conn), wire.DefaultMaxFrame, nil)
		if err != nil {
			return err
		}
		if err := multiError(frame); err != nil {
			return fmt.Errorf("create znodes with a multi: %w", err)
		}
	}
	return nil
}

// multiError decodes the reply to a multi and returns the reason why it failed, or nil.
func multiError(frame []byte) error {
	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	if h.Decode(&d); h.Err != wire.CodeOK {
		return h.Err
	}

	var res wire.MultiResponse
	if res.Decode(&d); d.Err() != nil {
		return d.Err()
	}
	if len(res.Results) == 0 {
		return errors.New("the reply has no results")
	}
	for _, result := range res.Results {
		if result.Err != wire.CodeOK {
			return result.Err
		}
	}
	return nil
}
