package ops_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// faultFirstRequests returns proxy rules that inject the given fault into the first n requests of type op.
func faultFirstRequests(n int, op wire.Op, fate faultproxy.Fate) faultproxy.Rules {
	return faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != op || n == 0 {
			return faultproxy.Fate{}
		}
		n--
		return fate
	}}
}

func failedEntries(codes ...wire.Code) faultproxy.Fate {
	var r wire.MultiResponse
	for _, code := range codes {
		r.Results = append(r.Results, wire.MultiResult{Op: wire.OpError, Err: code})
	}
	return faultproxy.Fate{Body: &r}
}

func TestServerErrorCodeGivesSameResultForSingleAndMultiRequests(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	direct, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(direct.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)

	for _, k := range []struct {
		code        wire.Code
		read, write error
	}{
		{wire.CodeThrottled, nil, nil},
		{wire.CodeSessionMoved, nil, nil},
		{wire.CodeConnectionLoss, nil, ops.ErrOutcomeUnknown},
		{wire.CodeOperationTimeout, nil, ops.ErrOutcomeUnknown},
		{wire.CodeSystemError, nil, ops.ErrOutcomeUnknown},
		{wire.CodeSessionExpired, ops.ErrSessionExpired, ops.ErrSessionExpired},
		{wire.CodeRuntimeInconsistency, wire.CodeRuntimeInconsistency, wire.CodeRuntimeInconsistency},
		{-999, wire.Code(-999), wire.Code(-999)},
	} {
		t.Run(k.code.Error(), func(t *testing.T) {
			with := func(op wire.Op, fate faultproxy.Fate) *ops.Conn {
				c, _ := behindProxy(t, direct, faultFirstRequests(1, op, fate))
				c.DetectServers(ctx) // until then, a small bulk read does not use multiRead
				return c
			}
			check := func(what string, err, want error) {
				assert.ErrorIs(t, err, want, "%s", what)
			}
			whole, entry := faultproxy.Fate{Code: k.code}, failedEntries(k.code, wire.CodeRuntimeInconsistency)

			_, _, _, err := with(wire.OpGetData, whole).GetW(ctx, "/a")
			check("GetW", err, k.read)
			_, err = with(wire.OpSync, whole).FreshChildren(ctx, "/a")
			check("FreshChildren", err, k.read)
			found, err := with(wire.OpMultiRead, failedEntries(k.code, k.code)).ReadAll(ctx, []string{"/a", "/a"}, ops.Want{Data: true})
			check("ReadAll", err, k.read)
			for _, f := range found {
				assert.NoError(t, f.Err, "ReadAll result")
				assert.NotZero(t, f.Stat.Czxid, "ReadAll result: Czxid")
			}

			want := must.Get(direct.Stat(ctx, "/a"))(t).Version
			txn := []wire.MultiOp{ops.CheckOp("/a", ops.Any), ops.SetOp("/a", nil, ops.Any)}
			_, err = with(wire.OpSetData, whole).Set(ctx, "/a", nil, ops.Any)
			check("Set", err, k.write)
			_, err = with(wire.OpMulti, entry).Set(ops.Fence(ctx, "/a"), "/a", nil, ops.Any)
			check("fenced Set", err, k.write)
			_, err = with(wire.OpMulti, entry).Multi(ctx, txn)
			check("Multi", err, k.write)
			_, _, err = with(wire.OpMulti, whole).MultiThenChildren(ctx, txn, "/")
			check("MultiThenChildren", err, k.write)

			if k.write == nil {
				want += 4
			}
			assert.Equal(t, want, must.Get(direct.Stat(ctx, "/a"))(t).Version, "Stat /a: Version")
		})
	}
}

func TestRequestRetriesAreBounded(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	for want, fate := range map[error]faultproxy.Fate{ops.ErrOverloaded: {Code: wire.CodeThrottled}, ops.ErrConnLost: {Cut: true}} {
		p := faultproxy.New(t, server, faultFirstRequests(1000, wire.OpGetData, fate))
		cfg := ops.Config{Servers: []string{p.Addr}, ConnectTimeout: testwait.Timeout, StartTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout}
		if !fate.Cut {
			cfg.ConnectTimeout = time.Second // ConnectTimeout limits how long a throttled request is retried
		}
		c := must.Get(ops.Dial(t.Context(), cfg))(t)

		_, _, err := c.Get(t.Context(), "/")
		assert.ErrorIs(t, err, want, "Get error after the retries are exhausted")
		assert.True(t, ops.Transient(err), "Transient(%v)", err)
		assert.LessOrEqual(t, int(p.Requests.Load()), 10, "requests sent by Get")
		c.Close()
	}
}

func TestWriteFailsPermanentlyIfEveryAttemptDropsTheConnection(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	direct := dial(t, clustertest.Start(t, 1))
	for name, size := range map[string]int{"small": 0, "large": 100_000} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, _ := behindProxy(t, direct, faultFirstRequests(20, wire.OpCreate, faultproxy.Fate{Cut: true}))
			err := ops.ErrOutcomeUnknown
			for ops.Unanswered(err) {
				_, err = c.Create(t.Context(), "/a", make([]byte, size), ops.CreateOptions{})
			}

			require.ErrorIs(t, err, ops.ErrNoServer, "Create of %d bytes returned %v", size, err)
			assert.Equal(t, size > 0, strings.Contains(err.Error(), "jute.maxbuffer"), "Create of %d bytes returned %v", size, err)
			must.Get(c.Set(t.Context(), "/", nil, ops.Any))(t)
		})
	}
}

func TestDeletingSeveralZnodesCompletesDespiteLostReply(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	var writes atomic.Int32
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		deletes := r.Op == wire.OpMulti || r.Op == wire.OpDelete
		return faultproxy.Fate{CutReply: deletes && writes.Add(1)%3 == 0}
	}})

	must.Get(c.Create(t.Context(), "/c", nil, ops.CreateOptions{Ephemeral: true}))(t)

	assert.NoError(t, c.DeleteSurely(t.Context(), "/a", "/b", "/c"), "DeleteSurely /a")
	_, _, err := c.Get(t.Context(), "/c")
	assert.ErrorIs(t, err, ops.ErrNoNode, "Get /c, the last znode")
}

func TestNoRequestIsSentWhenContextIsAlreadyCancelled(t *testing.T) {
	t.Parallel()
	c, p := behindProxy(t, dial(t, clustertest.Start(t, 1)), faultproxy.Rules{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	_, create := c.Create(ctx, "/a", nil, ops.CreateOptions{})
	_, _, multi := c.MultiThenChildren(ctx, []wire.MultiOp{ops.DeleteOp("/a", ops.Any)}, "/")
	_, _, _, watch := c.GetW(ctx, "/")
	_, remove := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true})
	_, acls := c.ACLs(ctx, []string{"/", "/a"})
	for i, err := range []error{create, multi, watch, remove, acls} {
		assert.ErrorIs(t, err, context.Canceled, "call %d with a cancelled context", i)
	}

	must.Get(c.Stat(t.Context(), "/"))(t) // after this round trip, the proxy has counted any earlier requests
	assert.Zero(t, p.Requests.Load()-1, "requests sent with a cancelled context")
}

// The test sets two watches on one znode and cancels one of them. The other watch must survive a reconnect, even though
// the server throttles the first setWatches request.
func TestWatchReportsChangeMadeWhileClientWasDisconnected(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	var away atomic.Bool
	rules := faultFirstRequests(1, wire.OpSetWatches, faultproxy.Fate{Code: wire.CodeThrottled})
	rules.Connect = func(*wire.ConnectRequest) *wire.ConnectResponse {
		if away.CompareAndSwap(true, false) {
			direct.Set(t.Context(), "/a", nil, ops.Any)
		}
		return nil
	}

	c, p := behindProxy(t, direct, rules)
	must.Get(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)

	ctx, cancel := context.WithCancel(t.Context())
	_, _, short, err1 := c.GetW(ctx, "/a")
	_, _, long, err2 := c.GetW(t.Context(), "/a")
	cancel()
	require.NoError(t, errors.Join(err1, err2))
	e := <-short
	assert.ErrorIs(t, e.Err, context.Canceled, "event after cancellation")

	away.Store(true)
	p.Sever()
	e = <-long
	assert.Equal(t, ops.Event{Type: "changed", Path: "/a"}, e, "event after a throttled setWatches request")
}

// The first server replies only after the client has also contacted the second, which never replies.
func TestSessionResumesOnFirstServerThatReplies(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: a delayed reply would cause extra connect requests
	t.Parallel()

	server := clustertest.Start(t, 1)
	var resumed atomic.Int32
	bothAsked := make(chan struct{})
	rules := faultproxy.Rules{Connect: func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if hello.SessionID == 0 {
			return nil
		}
		switch resumed.Add(1) {
		case 1:
			<-bothAsked
		case 2:
			close(bothAsked)
			<-t.Context().Done()
		}
		return nil
	}}

	servers := []string{faultproxy.New(t, server, rules).Addr, faultproxy.New(t, server, rules).Addr}
	c := must.Get(ops.Dial(t.Context(), ops.Config{Servers: servers, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: time.Hour}))(t)
	defer c.Close()

	c.Cut()
	must.Get(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	assert.Equal(t, int32(3), resumed.Load(), "connect requests, including a final one to the server that replied")
}

func TestCreateRejectsInvalidOptionCombinations(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, opts := range []ops.CreateOptions{
		{Ephemeral: true, TTL: time.Hour}, {Ephemeral: true, Container: true}, {Sequential: true, Container: true},
		{Container: true, TTL: time.Hour}, {TTL: -time.Second},
	} {
		_, single := c.Create(ctx, "/a", nil, opts)
		_, multi := c.Multi(ctx, []wire.MultiOp{ops.CreateOp("/a", nil, opts)})
		assert.ErrorIs(t, single, ops.ErrBadArguments, "Create and Multi with %+v", opts)
		assert.ErrorIs(t, multi, ops.ErrBadArguments, "Create and Multi with %+v", opts)
	}
}

func TestMultiCreatesZnodeWithGivenData(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	op := wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: "/a", ACL: wire.WorldACL()}, Data: []byte("v")}
	must.Get(c.Multi(ctx, []wire.MultiOp{op}))(t)
	data, _, err := c.Get(ctx, "/a")
	assert.NoError(t, err, "Get /a")
	assert.Equal(t, "v", string(data), "Get /a")
}
