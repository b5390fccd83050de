package ops

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

// catchUpHook lets a Tail be passed to [catchup.Of] without an exported field or method.
type catchUpHook = catchup.Hook[Visit]

// catchUpTail implements [catchup.Tail]. Unlike a bulk read, it spends no round trips on estimating the size of the
// replies, so it reserves the whole reply budget. It is not safe for concurrent use.
type catchUpTail struct {
	tail    *Tail
	maxRead int // the most values in one request; at 1, they are read with getData
}

func newCatchUpHook(t *Tail) catchUpHook {
	return catchup.NewHook[Visit](&catchUpTail{tail: t, maxRead: math.MaxInt32 / maxPipelinedReads})
}

// Err returns an error if the Tail has ended or overflowed.
func (c *catchUpTail) Err() error {
	if await.IsClosed(c.tail.ended) {
		return ErrMissed
	}

	c.tail.mu.Lock()
	defer c.tail.mu.Unlock()
	if c.tail.overflowed {
		return catchup.ErrOverflow
	}
	return nil
}

// Capacity returns how many values fit into one round trip.
func (c *catchUpTail) Capacity() int { return c.maxRead * maxPipelinedReads }

// Read reads values and ACLs. It repeats the reads that the server refuses or throttles.
func (c *catchUpTail) Read(ctx context.Context, paths, aclPaths []string) (cuts []catchup.Cut[Visit], acls []*Visit, err error) {
	if err := pacerOf(ctx).wait(ctx, 1); err != nil {
		return nil, nil, err
	}

	var retries retryBudget
	for len(paths) > 0 {
		// The first paths go last, so that their read is the newest.
		later := max(0, len(paths)-c.Capacity())
		var reads []*atomicRead
		for some := range slices.Chunk(paths[later:], c.maxRead) {
			reads = append(reads, &atomicRead{paths: some, single: c.maxRead == 1})
		}
		slices.Reverse(reads)

		if acls, err = c.roundTrip(ctx, reads, aclPaths); err != nil {
			return nil, nil, err
		}

		paths = slices.Clone(paths[:later])
		var failed error
		for _, r := range reads {
			if r.answered {
				cuts = append(cuts, r.cut)
			}
			if r.err == nil {
				continue
			}

			paths = slices.Concat(r.paths, paths)
			if !r.single && exceedsReadLimit(r.err) {
				c.maxRead = min(c.maxRead, max(1, len(r.paths)/2))
			} else {
				failed = r.err
			}
		}

		if failed != nil {
			if err := retries.wait(ctx, c.tail.c, failed); err != nil {
				return nil, nil, wrapError("read", paths[0], err)
			}
		}
	}
	return cuts, acls, nil
}

// exceedsReadLimit reports whether smaller requests may succeed where a multiRead has failed with err.
func exceedsReadLimit(err error) bool {
	return errors.Is(err, ErrBadArguments) || errors.Is(err, ErrTooLarge) || errors.Is(err, ErrUnsupported) ||
		errors.Is(err, wire.CodeMarshallingError)
}

// ReadAtOnce reads values and child lists in one multiRead, and then ACLs.
func (c *catchUpTail) ReadAtOnce(ctx context.Context, paths, listPaths, aclPaths []string) (catchup.Cut[Visit], []*Visit, error) {
	if err := pacerOf(ctx).wait(ctx, 1); err != nil {
		return catchup.Cut[Visit]{}, nil, err
	}

	r := &atomicRead{paths: paths, listPaths: listPaths}
	acls, err := c.roundTrip(ctx, []*atomicRead{r}, aclPaths)
	return r.cut, acls, cmp.Or(err, r.err)
}

// Peek reads values and child lists in one multiRead, without taking the pending events.
func (c *catchUpTail) Peek(ctx context.Context, paths, listPaths []string) (catchup.Cut[Visit], error) {
	r := &atomicRead{paths: paths, listPaths: listPaths, keepsEvents: true}
	_, err := c.roundTrip(ctx, []*atomicRead{r}, nil)
	return r.cut, cmp.Or(err, r.err)
}

// roundTrip sends reads and then getACL requests in one socket write. Each read records its own result, and an ACL
// that could not be read is left out. It fails only if the Tail has ended or ctx is done.
func (c *catchUpTail) roundTrip(ctx context.Context, reads []*atomicRead, aclPaths []string) (acls []*Visit, err error) {
	t := c.tail
	release, err := t.c.budget.reserve(ctx, replyBudget)
	if err != nil {
		return nil, wrapError("read", t.paths[0], err)
	}
	defer release()

	var requests []request
	for _, r := range reads {
		requests = append(requests, r.request(t))
	}
	for _, path := range aclPaths {
		requests = append(requests, t.c.readRequest(wire.OpGetACL, path, false))
	}

	calls := t.transport.send(ctx, requests...)
	lost := false
	for i, r := range reads {
		r.receive(ctx, &calls[i])
		lost = lost || isConnectionLoss(r.err)
	}
	for i, path := range aclPaths {
		v := &Visit{Path: path}
		body, err := calls[len(reads)+i].receive(ctx)
		if err == nil && v.storeReply(wire.OpGetACL, body) == nil {
			acls = append(acls, v)
		}
	}

	switch {
	case ctx.Err() != nil:
		return nil, wrapError("read", t.paths[0], ctx.Err())
	case lost:
		return nil, ErrMissed
	}
	return acls, c.Err()
}

// atomicRead is one request of a catchUpTail, and its result.
type atomicRead struct {
	paths, listPaths []string
	single           bool // use getData instead of multiRead
	keepsEvents      bool // leave the pending events to Tail.Take
	chroot           string

	answered bool // cut has taken the pending events, even if err is set
	cut      catchup.Cut[Visit]
	err      error
}

// request returns the request for r. Its reply takes the pending events of t before any later event is read.
func (r *atomicRead) request(t *Tail) request {
	r.chroot = t.c.cfg.Chroot
	req := request{op: wire.OpMultiRead, path: r.paths[0], body: r}
	if r.single {
		req = t.c.readRequest(wire.OpGetData, r.paths[0], false)
	}

	req.onReply = func(code wire.Code) {
		if replyCodes[code].class == classResult && !r.keepsEvents {
			r.answered = true
			r.cut.Changes = t.takeChanges()
		}
	}
	return req
}

// Append encodes r as a multiRead.
func (r *atomicRead) Append(b []byte) []byte {
	for _, path := range r.paths {
		b = wire.AppendMultiRead(b, wire.OpGetData, addChroot(r.chroot, path))
	}
	for _, path := range r.listPaths {
		b = wire.AppendMultiRead(b, wire.OpGetChildren, addChroot(r.chroot, path))
	}
	return wire.AppendMultiHeader(b, wire.OpError, true, -1)
}

// receive waits for the reply to r, and stores the result.
func (r *atomicRead) receive(ctx context.Context, k *call) {
	body, err := k.receive(ctx)
	r.cut.Zxid = k.zxid

	switch {
	case r.single && (err == nil || isZnodeError(err)):
		v := &Visit{Path: r.paths[0], Err: err}
		if err == nil {
			r.err = v.storeReply(wire.OpGetData, body)
		}
		r.cut.Values = []*Visit{v}
	case err != nil:
		r.err = err
	default:
		d := wire.NewDecoder(body)
		r.cut.Values, r.err = decodeReads(&d, k.transport, wire.OpGetData, r.paths)
		if r.err == nil {
			r.cut.Lists, r.err = decodeReads(&d, k.transport, wire.OpGetChildren, r.listPaths)
		}
	}
}

// decodeReads decodes the next results of a multiRead, which has read paths with op.
func decodeReads(d *wire.Decoder, s *zkTransport, op wire.Op, paths []string) ([]*Visit, error) {
	visits := make([]*Visit, len(paths))
	for i, path := range paths {
		var m wire.MultiResult
		if !m.Next(d) || d.Err() != nil || (m.Err == wire.CodeOK && m.Op != op) {
			return nil, cmp.Or(d.Err(), wire.ErrLength)
		}

		// An embedded server throttles the rest of a multiRead whose reply has become too large.
		if m.Err == wire.CodeThrottled {
			return nil, ErrTooLarge
		}

		v := &Visit{Path: path, Err: s.applyReplyCode(m.Err, false)}
		switch {
		case v.Err != nil && !isZnodeError(v.Err):
			return nil, v.Err
		case v.Err != nil:
		case op == wire.OpGetChildren:
			v.Children = m.Children
		default:
			v.Data, v.Stat = m.Data, statOf(&m.Stat)
		}
		visits[i] = v
	}
	return visits, nil
}

// takeChanges removes and returns the pending notices.
func (t *Tail) takeChanges() []catchup.Change {
	t.mu.Lock()
	defer t.mu.Unlock()

	changes := make([]catchup.Change, len(t.notices))
	for i, n := range t.notices {
		changes[i] = catchup.Change{Path: n.Path, Created: n.Created, Changed: n.Changed, Deleted: n.Deleted, Zxid: n.Zxid, Gone: t.gone[i]}
	}
	t.clearNotices()
	return changes
}
