package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// MaxRequest is the default value of jute.maxbuffer, the maximum length of a request in bytes. A server
// closes the connection of a client that exceeds the limit.
const MaxRequest = wire.DefaultMaxFrame

// A request may be retried after these errors, and after a busyError.
var (
	errDisconnected = errors.New("connection lost") // callers see this only if nothing was written
	errUnsent       = errors.New("not sent")
)

// request describes an operation to send to a server.
type request struct {
	op    wire.Op
	path  string // used only in Config.Trace output
	body  wire.Record
	watch *watcher // the watch that the request sets, or nil

	// onReply, if set, is called by the goroutine that reads the reply, before it reads the next frame.
	onReply func(wire.Code)

	unfenced bool // ignore the locks from [Fence] and [FenceAt]
}

// call is one attempt at a request. Every call goes through [zkTransport.send] and [call.receive].
type call struct {
	request
	transport     *zkTransport
	outgoing      wireRequest // the request as it is sent
	encoded       []byte      // for writes, the frame bytes after the xid
	xid           int32
	frameEnd      int           // end offset of this call's frame in the send buffer
	startedAt     time.Time     // for measuring the round-trip time
	sentAt        time.Duration // MonotonicNow at the time of sending
	err           error         // why the request was not sent, or the simulated error in a dry run
	closesSession bool          // pipelined with a closeSession request
	zxid          int64         // from the reply header
	done          chan callOutcome

	isDryRun    bool   // a dry-run write that was recorded instead of sent
	dryRunReply []byte // simulated reply to a dry-run write
}

// callOutcome is the server's reply to a call, or the error that prevented a reply.
type callOutcome struct {
	code wire.Code
	zxid int64
	body []byte
	err  error
}

// isWriteOp reports whether op changes znodes. Unlike [wire.Op.IsWrite], it is false for sync and
// closeSession.
func isWriteOp(op wire.Op) bool {
	return op.IsWrite() && op != wire.OpSync && op != wire.OpCloseSession
}

// outlastsSession reports whether the request can make a change that remains after the session is closed.
func (r request) outlastsSession() bool {
	isEphemeral := func(c *wire.CreateRequest) bool { return c.Flags&^wire.FlagSequential == wire.FlagEphemeral }
	if !isWriteOp(r.op) {
		return false
	}
	switch body := r.body.(type) {
	case *wire.CreateRequest:
		return !isEphemeral(body)
	case *wire.MultiRequest:
		return slices.ContainsFunc(body.Ops, func(op wire.MultiOp) bool { return op.Op != wire.OpCheck && !isEphemeral(&op.Create) })
	}
	return true
}

// roundTripWithRetry sends a request, retries it while that is safe, and returns the reply body.
func (c *Conn) roundTripWithRetry(ctx context.Context, r request) (body []byte, err error) {
	err = c.withPasswordRotation(ctx, r.path, func(ctx context.Context) error {
		return c.withRetry(ctx, func(s *zkTransport) (err error) {
			body, err = s.roundTrip(ctx, r)
			return err
		})
	})
	return body, err
}

// roundTrip sends a request on this connection and waits for its reply.
func (z *zkTransport) roundTrip(ctx context.Context, r request) ([]byte, error) {
	return z.send(ctx, r)[0].receive(ctx)
}

// send pipelines requests in one socket write, and the server executes them in order. If any request fails
// validation, none is sent. The caller must call receive on every returned call; all errors are reported
// there.
func (z *zkTransport) send(ctx context.Context, requests ...request) []call {
	if log := dryrun.From(ctx); log != nil && slices.ContainsFunc(requests, func(r request) bool { return isWriteOp(r.op) }) {
		return z.sendDryRun(ctx, log, requests)
	}

	asked := len(requests)
	closes := z.c.shouldPipelineClose(ctx, requests)
	if closes {
		requests = append(slices.Clip(requests), request{op: wire.OpCloseSession})
	}

	calls := make([]call, len(requests))
	began := time.Now()
	for i, r := range requests {
		calls[i] = call{request: r, transport: z, startedAt: began, done: make(chan callOutcome, 1)}
	}

	written := 0
	frames, err := z.c.encode(ctx, calls)
	if err == nil {
		written, err = z.transmit(ctx, calls, frames, closes)
	}
	calls = calls[:asked]
	if err == nil {
		return calls
	}

	for i := range calls {
		if written == 0 || calls[i].frameEnd > written { // a server ignores an incomplete frame
			calls[i].err = err
		}
	}
	return calls
}

// encode checks that calls may be sent, and returns their frames.
func (c *Conn) encode(ctx context.Context, calls []call) (frames []byte, err error) {
	for i := range calls {
		k := &calls[i]
		if isWriteOp(k.op) && c.cfg.ReadOnly {
			return nil, ErrReadOnly
		}
		if k.outgoing, err = c.addFenceChecks(ctx, k.request); err != nil {
			return nil, err
		}
		if err := c.checkOpSupported(ctx, k.newestOp()); err != nil {
			return nil, err
		}
		if err := c.checkRequestACLs(ctx, k.body); err != nil {
			return nil, err
		}

		k.xid = firstOwnXid | c.lastXid.Add(1)&(firstOwnXid-1)
		start := len(frames)
		h := wire.RequestHeader{Xid: k.xid, Op: k.outgoing.op}
		frames = h.Append(append(frames, 0, 0, 0, 0))
		if k.outgoing.body != nil {
			frames = k.outgoing.body.Append(frames)
		}
		frames = wire.PutLength(frames, start)
		k.frameEnd = len(frames)

		if n := k.frameEnd - start - 4; n > c.cfg.MaxBuffer {
			return nil, fmt.Errorf("%w: the request has %d bytes, but the server's limit is %d", ErrTooLarge, n, c.cfg.MaxBuffer)
		}

		if isWriteOp(k.op) {
			k.encoded = frames[start+8:]
			if err := c.poisonDetector.checkLimit(k); err != nil {
				return nil, err
			}
		}
	}

	return frames, ctx.Err()
}

// transmit registers calls as pending and writes their frames. closes indicates that the last call is a
// closeSession pipelined after a read.
func (z *zkTransport) transmit(ctx context.Context, calls []call, frames []byte, closes bool) (written int, err error) {
	c := z.c
	sent := MonotonicNow()

	c.mu.Lock()
	if c.liveTransport != z || c.oneShot.closeSentOn == z {
		c.mu.Unlock()
		return 0, errUnsent
	}

	c.oneShot.enabled = c.oneShot.enabled || session.IsOneShot(ctx)
	if closes {
		c.oneShot.closeSentOn = z
	}
	for i := range calls {
		calls[i].sentAt = sent
		calls[i].closesSession = closes
		c.pendingCalls[calls[i].xid] = &calls[i]
	}
	c.mu.Unlock()

	if written, err = z.Write(frames); err != nil {
		z.disconnect()
		return written, errUnsent
	}
	return written, nil
}

// receive waits for the reply. A write that may have been applied fails with [ErrOutcomeUnknown].
func (c *call) receive(ctx context.Context) (body []byte, err error) {
	if c.isDryRun {
		return c.dryRunReply, c.err
	}

	err = c.err
	if err == nil {
		out := c.wait(ctx)
		c.zxid = out.zxid
		body, err = c.handleOutcome(out)
		if c.outlastsSession() {
			session.WriteTrackerOf(ctx).Record(c.sentAt, MonotonicNow(), !errors.Is(err, ErrOutcomeUnknown))
		}
	}

	c.trace(err)
	return body, err
}

func (c *call) wait(ctx context.Context) callOutcome {
	select {
	case out := <-c.done:
		return out
	case <-ctx.Done():
		c.transport.c.completeCall(c.xid, callOutcome{err: ctx.Err()}) // no effect if the reply has already arrived
		return <-c.done
	}
}

// handleOutcome converts the outcome of a call into the reply body or error for the caller. It also updates
// the session's state, such as the known server features and the bound on the session's expiry.
func (c *call) handleOutcome(out callOutcome) ([]byte, error) {
	c.recordOpSupport(out)
	write := isWriteOp(c.op)
	if write {
		c.transport.c.poisonDetector.recordOutcome(c, out)
	}

	switch {
	case out.err != nil && write:
		return nil, ErrOutcomeUnknown
	case out.err != nil:
		return nil, out.err
	}

	code := out.code
	if code == wire.CodeOK && c.outgoing.op == wire.OpMulti {
		code = multiFailureCode(out.body)
		if replyCodes[code].effect == effectExpired && c.transport.rejectsEphemerals() {
			return nil, errLocalSession
		}
	}
	if write && replyCodes[code].effect == effectQuorumAck {
		c.transport.c.expiry.RecordQuorumAck(c.sentAt)
	}

	err := c.transport.applyReplyCode(code, write)
	class := replyCodes[code].class
	isInconclusive := class == classTemporary || class == classOutcomeUnknown
	if out.code != wire.CodeOK || isInconclusive || code == wire.CodeRuntimeInconsistency {
		return nil, err
	}
	return c.outgoing.unwrapReply(out.body) // for a failed multi, the caller finds the failing operation in the body
}

// completeCall passes an outcome to the call that waits for it, if there is one.
func (c *Conn) completeCall(xid int32, out callOutcome) {
	c.mu.Lock()
	k := c.pendingCalls[xid]
	delete(c.pendingCalls, xid)
	c.mu.Unlock()
	if k == nil {
		return
	}

	if out.err == nil {
		k.transport.noteRoundTrip(time.Since(k.startedAt))
		if k.watch != nil { // register it before reading the next frame, which may be its event
			c.watches.add(k.watch, k.op, out.code, c.Seen())
		}
		if k.onReply != nil {
			k.onReply(out.code)
		}
	}

	if k.closesSession && k.op == wire.OpCloseSession {
		if out.err == nil && out.code == wire.CodeOK {
			c.forgetSession()
		}
		k.transport.disconnect()
	}

	k.done <- out
}

// trace logs the call to Config.Trace. The line contains the quoted path, but no values.
func (c *call) trace(err error) {
	w := c.transport.c.cfg.Trace
	if w == nil || c.op == wire.OpCloseSession {
		return
	}

	result := "ok"
	if err != nil {
		result = err.Error()
	}

	c.transport.c.traceMu.Lock()
	defer c.transport.c.traceMu.Unlock()
	fmt.Fprintf(w, "%s %q %.3fms %s\n", c.op, c.path, float64(time.Since(c.startedAt).Microseconds())/1000, result)
}
