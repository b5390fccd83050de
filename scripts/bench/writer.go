package main

import (
	"context"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

const (
	// reconnectDelay is the delay before a writer reconnects. Client libraries wait a second, which would mask
	// the failover time.
	reconnectDelay = 5 * time.Millisecond
	// defaultReplyTimeout limits the wait for a reply, because a server that has lost its leader may never
	// answer.
	defaultReplyTimeout = time.Second
)

// ackedWrite records one acknowledged write.
type ackedWrite struct {
	addr        string
	sent, acked time.Time
}

// failoverWriter repeatedly writes one znode through one server, and resumes its session after every failure. It uses
// a rawSession so that it can reconnect immediately.
type failoverWriter struct {
	rawSession

	path string
	acks chan<- ackedWrite
}

// run writes until ctx is cancelled.
func (w *failoverWriter) run(ctx context.Context) {
	defer w.disconnect()
	for ctx.Err() == nil {
		m, err := w.write(ctx)
		if err != nil {
			w.disconnect()
			_ = pause(ctx, reconnectDelay) // the loop condition handles cancellation
			continue
		}

		select {
		case w.acks <- m:
		case <-ctx.Done():
		}
	}

	w.closeSession()
}

// write sets or creates the znode, connecting first if necessary.
func (w *failoverWriter) write(ctx context.Context) (ackedWrite, error) {
	if w.conn == nil {
		if err := w.connect(ctx); err != nil {
			return ackedWrite{}, err
		}
	}

	m := ackedWrite{addr: w.addr, sent: time.Now()}
	code, err := w.call(wire.OpSetData, &wire.SetDataRequest{Path: w.path, Version: -1})
	if err == nil && code == wire.CodeNoNode {
		code, err = w.call(wire.OpCreate, &wire.CreateRequest{Path: w.path, ACL: wire.WorldACL(), Flags: wire.FlagEphemeral})
	}
	if err == nil && code != wire.CodeOK {
		err = fmt.Errorf("write %s: %w", w.path, code)
	}
	m.acked = time.Now()
	return m, err
}
