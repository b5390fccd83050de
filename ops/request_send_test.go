package ops_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// atFirst gives the first n requests for op a fate.
func atFirst(n int, op wire.Op, fate faultproxy.Fate) faultproxy.Rules {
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

func TestACodeMeansTheSameInRepliesAndEntries(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	direct, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(direct.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)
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
				c, _ := behindProxy(t, direct, atFirst(1, op, fate))
				return c
			}
			check := func(what string, err, want error) {
				if !errors.Is(err, want) {
					t.Errorf("%s: %v, want %v", what, err, want)
				}
			}
			whole, entry := faultproxy.Fate{Code: k.code}, failedEntries(k.code, wire.CodeRuntimeInconsistency)
			_, _, _, err := with(wire.OpGetData, whole).GetW(ctx, "/a")
			check("GetW", err, k.read)
			_, err = with(wire.OpSync, whole).FreshChildren(ctx, "/a")
			check("FreshChildren", err, k.read)
			found, err := with(wire.OpMultiRead, failedEntries(k.code, k.code)).ReadAll(ctx, []string{"/a", "/a"}, ops.Want{Data: true})
			check("ReadAll", err, k.read)
			if slices.ContainsFunc(found, func(f ops.Found) bool { return f.Err != nil || f.Stat.Czxid == 0 }) {
				t.Errorf("the code is taken for a fact: %+v", found)
			}

			want := must(direct.Stat(ctx, "/a"))(t).Version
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
			if got := must(direct.Stat(ctx, "/a"))(t).Version; got != want {
				t.Errorf("version %d, want %d", got, want)
			}
		})
	}
}

func TestRepetitionsEnd(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	for want, fate := range map[error]faultproxy.Fate{ops.ErrOverloaded: {Code: wire.CodeThrottled}, ops.ErrConnLost: {Cut: true}} {
		p := faultproxy.New(t, server, atFirst(1000, wire.OpGetData, fate))
		c := must(ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, ConnectTimeout: time.Second, StartTimeout: time.Minute}))(t)
		_, _, err := c.Get(t.Context(), "/")
		if n := p.Requests.Load(); !errors.Is(err, want) || !ops.Transient(err) || n > 10 {
			t.Errorf("%v after %d requests, want %v", err, n, want)
		}
		c.Close()
	}
}

func TestLoopOverAWriteThatCostsTheConnectionEnds(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	for name, size := range map[string]int{"small": 0, "large": 100_000} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, p := behindProxy(t, direct, atFirst(20, wire.OpCreate, faultproxy.Fate{Cut: true}))
			err := ops.ErrOutcomeUnknown
			for ops.Unanswered(err) {
				_, err = c.Create(t.Context(), "/a", make([]byte, size), ops.CreateOptions{})
			}
			if !errors.Is(err, ops.ErrNoServer) || strings.Contains(err.Error(), "jute.maxbuffer") != (size > 0) {
				t.Errorf("%v after %d connections", err, p.Connections.Load())
			}
			must(c.Set(t.Context(), "/", nil, ops.Any))(t)
		})
	}
}

func TestDeleteSurelyContinuesWhereItLostTheConnection(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	var writes atomic.Int32
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		deletes := r.Op == wire.OpMulti || r.Op == wire.OpDelete
		return faultproxy.Fate{CutReply: deletes && writes.Add(1)%3 == 0}
	}})
	must(c.Create(t.Context(), "/c", nil, ops.CreateOptions{Ephemeral: true}))(t)
	if err := c.DeleteSurely(t.Context(), "/a", "/b", "/c"); err != nil {
		t.Error(err)
	}
	if _, _, err := c.Get(t.Context(), "/c"); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("the last znode: %v", err)
	}
}

func TestCancelledContextSendsNothing(t *testing.T) {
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
		if !errors.Is(err, context.Canceled) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	must(c.Stat(t.Context(), "/"))(t) // all earlier requests have arrived
	if n := p.Requests.Load() - 1; n != 0 {
		t.Errorf("%d requests were sent", n)
	}
}

func TestWatchEndsWithItsContextOnly(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	var away atomic.Bool
	rules := atFirst(1, wire.OpSetWatches, faultproxy.Fate{Code: wire.CodeThrottled})
	rules.Connect = func(*wire.ConnectRequest) *wire.ConnectResponse {
		if away.CompareAndSwap(true, false) {
			direct.Set(t.Context(), "/a", nil, ops.Any)
		}
		return nil
	}
	c, p := behindProxy(t, direct, rules)
	must(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	ctx, cancel := context.WithCancel(t.Context())
	_, _, short, err1 := c.GetW(ctx, "/a")
	_, _, long, err2 := c.GetW(t.Context(), "/a")
	cancel()
	must(0, errors.Join(err1, err2))(t)
	if e := <-short; !errors.Is(e.Err, context.Canceled) {
		t.Errorf("after the end of its context: %+v", e)
	}
	away.Store(true)
	p.Sever()
	if e := <-long; e != (ops.Event{Type: "changed", Path: "/a"}) {
		t.Errorf("after a throttled setWatches: %+v", e)
	}
}

// The first server answers only after the second was asked too, and the second never does.
func TestSessionReturnsToTheFirstServerThatAnswers(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	var resumed atomic.Int32
	var session atomic.Int64
	bothAsked := make(chan struct{})
	rules := faultproxy.Rules{Connect: func(hello *wire.ConnectRequest) *wire.ConnectResponse {
		if hello.SessionID == 0 || hello.SessionID != session.Load() {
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
	c := must(ops.Dial(t.Context(), ops.Config{Servers: servers, ConnectTimeout: time.Hour}))(t)
	defer c.Close()
	session.Store(c.SessionID())
	c.Cut()
	must(c.Create(t.Context(), "/a", nil, ops.CreateOptions{}))(t)
	if n := resumed.Load(); n != 3 {
		t.Errorf("%d connect requests; the winner must be asked last", n)
	}
}

func TestCreateRefusesKindsThatDoNotExist(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, opts := range []ops.CreateOptions{
		{Ephemeral: true, TTL: time.Hour}, {Ephemeral: true, Container: true}, {Sequential: true, Container: true},
		{Container: true, TTL: time.Hour}, {TTL: -time.Second},
	} {
		_, single := c.Create(ctx, "/a", nil, opts)
		_, multi := c.Multi(ctx, []wire.MultiOp{ops.CreateOp("/a", nil, opts)})
		if !errors.Is(single, ops.ErrBadArguments) || !errors.Is(multi, ops.ErrBadArguments) {
			t.Errorf("%+v: %v, and in a transaction %v", opts, single, multi)
		}
	}
}

func TestCreateInMultiTakesData(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	op := wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: "/a", ACL: wire.WorldACL()}, Data: []byte("v")}
	must(c.Multi(ctx, []wire.MultiOp{op}))(t)
	if data, _, err := c.Get(ctx, "/a"); string(data) != "v" {
		t.Errorf("%q, %v", data, err)
	}
}
