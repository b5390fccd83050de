package ops_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// afterMulti calls a function at the first trace of a multi.
type afterMulti func()

func (f afterMulti) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte("multi ")) {
		f()
	}
	return len(line), nil
}

func TestInterruptedRemoveTellsHowManyZnodesAreGone(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, servers)
	const total = 2000
	creates := []wire.MultiOp{{Op: wire.OpCreate, Create: wire.CreateRequest{Path: "/big", ACL: wire.WorldACL()}}}
	for i := range total {
		creates = append(creates, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("/big/%d", i), ACL: wire.WorldACL()}})
	}
	must(c.Multi(ctx, creates))(t)
	interrupted, interrupt := context.WithCancelCause(ctx)
	reason := errors.New("interrupted")
	traced, err := ops.Dial(ctx, ops.Config{Servers: []string{servers}, Trace: afterMulti(func() { interrupt(reason) })})
	if err != nil {
		t.Fatal(err)
	}
	defer traced.Close()
	// The rate keeps the transactions small: the server has a second to answer those that are pending.
	n, err := traced.Remove(interrupted, "/big", ops.RemoveOptions{Recursive: true, Rate: 500})
	if !errors.Is(err, reason) || n == 0 || n >= total {
		t.Errorf("%d %v", n, err)
	}
	if left := must(c.Count(ctx, "/big"))(t); left != total-n {
		t.Errorf("%d are left of %d, of which %d were deleted", left, total, n)
	}
}

func TestRemoveDeletesWhatItMayAndNamesTheRest(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, p := range []string{"/a", "/a/kept", "/a/kept/x", "/a/gone", "/a/gone/y"} {
		must(c.Create(ctx, p, nil, ops.CreateOptions{}))(t)
	}
	must(c.SetACL(ctx, "/a/kept", []wire.ACL{{Perms: wire.PermAll &^ wire.PermDelete, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	defer c.SetACL(ctx, "/a/kept", wire.WorldACL(), ops.Any)
	n, err := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true})
	kept, ok := errors.AsType[ops.Failures](err)
	if n != 2 || !ok || len(kept) != 1 || kept[0].Path != "/a/kept/x" || !errors.Is(kept[0], ops.ErrNoAuth) {
		t.Errorf("%d %v", n, err)
	}
}

func TestDeleteUnchangedKeepsNewData(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, p := range []string{"/a", "/a/old", "/a/new"} {
		must(c.Create(ctx, p, nil, ops.CreateOptions{}))(t)
	}
	found := must(c.List(ctx, []string{"/a"}, ops.ListOptions{Long: true}))(t)
	must(c.Set(ctx, "/a/new", []byte("1"), ops.Any))(t)
	n, err := c.DeleteUnchanged(ctx, found, ops.RemoveOptions{})
	kept, ok := errors.AsType[ops.Failures](err)
	if n != 1 || !ok || len(kept) != 1 || kept[0].Path != "/a/new" || !errors.Is(kept[0], ops.ErrBadVersion) {
		t.Errorf("%d %v", n, err)
	}
}

// fill creates a znode with children, and returns their paths.
func fill(t *testing.T, c *ops.Conn, path string, n int) []string {
	t.Helper()
	must(c.Create(t.Context(), path, nil, ops.CreateOptions{}))(t)
	var paths []string
	var txn []wire.MultiOp
	for i := range n {
		p := fmt.Sprintf("%s/%s-%06d", path, strings.Repeat("n", 92), i)
		paths = append(paths, p)
		txn = append(txn, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, ACL: wire.WorldACL()}})
		if len(txn) == 1000 || i == n-1 {
			must(c.Multi(t.Context(), txn))(t)
			txn = nil
		}
	}
	return paths
}

func TestRemoveDeletesMoreChildrenThanAReplyHolds(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	const children = 45_000 // with names of 100 bytes: the list is longer than a server's jute.maxbuffer
	fill(t, c, "/wide", children)
	last := 0
	n, err := c.Remove(t.Context(), "/wide", ops.RemoveOptions{Recursive: true, Progress: (*steps)(&last)})
	if err != nil || n != children+1 || last != n {
		t.Errorf("%d, %d reported, %v", n, last, err)
	}
}

func TestRemoveGoesOnAfterALostAnswer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	fill(t, dial(t, servers), "/a", 5000)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr)
	for range 2 {
		proxy.CutReply(wire.OpMulti)
	}
	if n, err := c.Remove(ctx, "/a", ops.RemoveOptions{Recursive: true}); err != nil || n != 5001 {
		t.Errorf("%d %v", n, err)
	}
}

// A deletion whose answer was lost is not repeated if another client has created the znode again.
func TestDeleteUnchangedLooksAgainAfterALostAnswer(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	other := dial(t, servers)
	paths := fill(t, other, "/a", 3)
	found := must(other.List(ctx, []string{"/a"}, ops.ListOptions{Long: true}))(t)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr)
	proxy.CutReply(wire.OpMulti)
	caught, free := proxy.Catch(wire.OpMulti)
	var n int
	done := make(chan error, 1)
	go func() {
		var err error
		n, err = c.DeleteUnchanged(ctx, found, ops.RemoveOptions{})
		done <- err
	}()
	<-caught
	proxy.Hold()
	free()
	for must(other.Count(ctx, "/a"))(t) > 0 { // until the server has deleted them
		await.Sleep(ctx, time.Millisecond)
	}
	must(other.Create(ctx, paths[1], nil, ops.CreateOptions{}))(t)
	proxy.Release()
	err := <-done
	kept, ok := errors.AsType[ops.Failures](err)
	if n != 2 || !ok || len(kept) != 1 || kept[0].Path != paths[1] || !errors.Is(kept[0], ops.ErrBadVersion) {
		t.Errorf("%d %v", n, err)
	}
}

// afterRead calls a function at the trace of each read.
type afterRead func()

func (f afterRead) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte("getChildren")) {
		f()
	}
	return len(line), nil
}

func TestRemoveNamesEphemeralZnodesThatComeBack(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	owner := dial(t, servers)
	must(owner.Create(ctx, "/svc", nil, ops.CreateOptions{}))(t)
	c, err := ops.Dial(ctx, ops.Config{Servers: []string{servers}, Trace: afterRead(func() {
		_, _ = owner.Create(ctx, "/svc/alive-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}) // Remove says whether it is there
	})})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, err = c.Remove(ctx, "/svc", ops.RemoveOptions{Recursive: true})
	if !errors.Is(err, ops.ErrRecreated) || !strings.Contains(err.Error(), "rm /svc/alive-") {
		t.Error(err)
	}
}

func TestRemoveDeletesFewZnodesAtATimeIfItIsToBeSlow(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	fill(t, dial(t, servers), "/a", 30)
	proxy := wiretest.NewProxy(t, servers)
	must(dial(t, proxy.Addr).Remove(ctx, "/a", ops.RemoveOptions{Recursive: true, Rate: 100}))(t)
	if n := proxy.Counts()[wire.OpMulti]; n != 4 {
		t.Errorf("31 znodes in %d transactions, want 10 in each", n)
	}
}

// steps keeps how far a removal has come.
type steps int

func (s *steps) Set(done int) { *s = steps(done) }
