// Package session has the loop that continues with a new ZooKeeper session when one is lost.
// Waiters, workers, candidates and watches all use it.
package session

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/await"
)

// The errors that the loop acts on. Package ops exports them.
var (
	ErrNoServer = errors.New("no server can be reached")
	ErrExpired  = errors.New("session expired")
)

// ErrCutAtWrite ends the repetitions of a write at which the connection is lost each time.
var ErrCutAtWrite = fmt.Errorf("%w for this write", ErrNoServer)

// Conn is what the loop needs of a session. C is *ops.Conn, which this package may not import.
type Conn[C any] interface {
	comparable
	Err() error
	Close() error
	EndPrevious(ctx context.Context, previous C) error
}

// Loop has one session at a time. Only one goroutine may use it.
type Loop[C Conn[C]] struct {
	// Dial opens a session. If it waits for servers by itself, it calls waiting with the reason. So may the
	// session, while it has no connection, and then with nil.
	// The loop returns the error of the first call, because the settings may be wrong. Once it has
	// had a session, it calls Dial again after every ErrNoServer.
	Dial func(ctx context.Context, waiting func(why error)) (C, error)
	// IsLost reports whether work that has failed with err needs a new session. If it is nil, only
	// ErrExpired does.
	IsLost func(conn C, err error) bool
	// OnChange, if set, is called when the state changes, and as [Outage] says for NoServer. It may be
	// called from another goroutine while Dial runs.
	OnChange func(Change)
	// HoldsNothing says that the sessions create no ephemeral znodes, so a lost one is left to expire.
	HoldsNothing bool

	current  C
	previous C    // the last session, after Close
	borrowed bool // another owner closes current
	outage   Outage
}

// Borrow makes conn the current session. The loop does not close it.
func (l *Loop[C]) Borrow(conn C) { l.current, l.borrowed = conn, true }

// Current returns the session on which Run has succeeded.
func (l *Loop[C]) Current() C { return l.current }

// Run calls work with the current session, and again with a new one each time that one is lost. The last
// session stays open until Close.
func (l *Loop[C]) Run(ctx context.Context, work func(C) error) error {
	var pauses await.Backoff
	for {
		conn, err := l.Conn(ctx)
		if err != nil {
			return err
		}
		if err = work(conn); err == nil || ctx.Err() != nil || !l.isLost(conn, err) {
			return err
		}
		l.Close()
		l.report(Change{State: Lost, Why: err})
		if !await.Pause(ctx, pauses.Next()) {
			return context.Cause(ctx)
		}
	}
}

func (l *Loop[C]) isLost(conn C, err error) bool {
	if l.IsLost != nil {
		return l.IsLost(conn, err)
	}
	return errors.Is(err, ErrExpired)
}

// Conn returns the current session, or a new one if that has ended. If ctx ends first, the error is its cause.
func (l *Loop[C]) Conn(ctx context.Context) (C, error) {
	var none C
	if l.current != none {
		why := l.current.Err()
		if why == nil {
			return l.current, nil
		}
		l.Close()
		l.report(Change{State: Lost, Why: why})
	}
	first := l.previous == none
	waiting := func(why error) {
		if l.outage.IsDue(why) {
			l.report(Change{State: NoServer, Why: why, First: first})
		} else if why == nil {
			l.report(Change{State: Connected, First: first})
		}
	}
	var pauses await.Backoff
	for {
		conn, err := l.Dial(ctx, waiting)
		switch {
		case err == nil:
			l.current = conn
			l.endPrevious(ctx)
			waiting(nil)
			return conn, nil
		case ctx.Err() != nil:
			return none, context.Cause(ctx)
		case first || !errors.Is(err, ErrNoServer):
			return none, err
		}
		waiting(err)
		if !await.Pause(ctx, pauses.Next()) {
			return none, context.Cause(ctx)
		}
	}
}

// endPrevious ends the last session. If that was given up during an outage, it would keep its locks
// for a whole timeout after the servers are back.
func (l *Loop[C]) endPrevious(ctx context.Context) {
	var none C
	if l.previous != none && !l.HoldsNothing {
		_ = l.current.EndPrevious(ctx, l.previous) // otherwise it expires
	}
}

// Close closes the current session. The next call of Conn or Run opens a new one.
func (l *Loop[C]) Close() {
	var none C
	if l.current == none {
		return
	}
	if !l.borrowed {
		_ = l.current.Close() // if this fails, the session expires
		l.previous = l.current
	} else if l.current.Err() != nil {
		l.previous = l.current
	}
	l.current, l.borrowed = none, false
}

func (l *Loop[C]) report(c Change) {
	if l.OnChange != nil {
		l.OnChange(c)
	}
}

// sleep returns false if ctx ends before d has passed.
