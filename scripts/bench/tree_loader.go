package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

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
