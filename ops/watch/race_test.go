package watch_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// race is a server with a proxy that lets a test write between any two reads of a watcher.
type race struct {
	t       *testing.T
	ctx     context.Context
	writer  *ops.Conn
	proxy   string
	oneTime bool // the proxy imitates ZooKeeper 3.4, which has no persistent watches

	hook atomic.Pointer[func(faultproxy.Request)]
}

// newRace starts a server that has the znode /r.
func newRace(t *testing.T, oneTime bool) *race {
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	t.Cleanup(cancel)

	server := testzk.First(clustertest.Start(t, 1))
	r := &race{t: t, ctx: ctx, writer: dial(t, server), oneTime: oneTime}
	r.proxy = faultproxy.New(t, server, faultproxy.Rules{Request: r.intercept}).Addr
	r.write("create /r")
	return r
}

// runWithEachMechanism runs test with persistent watches and with one-time watches.
func runWithEachMechanism(t *testing.T, test func(*testing.T, *race)) {
	for name, oneTime := range map[string]bool{"persistent": false, "one-time": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newRace(t, oneTime))
		})
	}
}

func (r *race) intercept(request faultproxy.Request) faultproxy.Fate {
	if r.oneTime && request.Path == "/zookeeper/config" {
		return faultproxy.Fate{Code: wire.CodeNoNode}
	}

	isRead := request.Op == wire.OpMultiRead || (request.Op != wire.OpAddWatch && strings.HasPrefix(request.Path, "/r"))
	if hook := r.hook.Load(); hook != nil && isRead {
		(*hook)(request)
	}
	return faultproxy.Fate{}
}

// beforeEachRead makes the proxy call hook before it passes on a read.
func (r *race) beforeEachRead(hook func(faultproxy.Request)) { r.hook.Store(&hook) }

// write applies edits in one transaction. They have the forms "create PATH [VALUE]", "create-hidden PATH",
// "set PATH VALUE" and "rm PATH".
func (r *race) write(edits ...string) {
	var txn []ops.Op
	for _, edit := range edits {
		verb, rest, _ := strings.Cut(edit, " ")
		path, value, _ := strings.Cut(rest, " ")
		switch verb {
		case "create":
			txn = append(txn, ops.CreateOp(path, []byte(value), ops.CreateOptions{}))
		case "create-hidden":
			txn = append(txn, ops.CreateOp(path, nil, ops.CreateOptions{ACL: worldACL(unreadable)}))
			r.revealAtCleanup(path)
		case "set":
			txn = append(txn, ops.SetOp(path, []byte(value), ops.Any))
		default:
			txn = append(txn, ops.DeleteOp(path, ops.Any))
		}
	}

	_, err := r.writer.Multi(r.ctx, txn)
	assert.NoError(r.t, err, "transaction %q", edits)
}

func worldACL(perms wire.Perm) []ops.ACL {
	return []ops.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}
}

// permit sets the permissions of a znode.
func (r *race) permit(path string, perms wire.Perm) {
	r.t.Helper()
	_, err := r.writer.SetACL(r.ctx, path, worldACL(perms), ops.Any)
	require.NoError(r.t, err, "setting the ACL of %s", path)
	r.revealAtCleanup(path)
}

// revealAtCleanup makes a znode readable when the test finishes, so that a shared ensemble can be cleaned up.
func (r *race) revealAtCleanup(path string) {
	r.t.Cleanup(func() {
		if _, err := r.writer.SetACL(context.WithoutCancel(r.ctx), path, worldACL(wire.PermAll), ops.Any); err != nil {
			assert.ErrorIs(r.t, err, ops.ErrNoNode, "restoring the ACL of %s", path)
		}
	})
}

// watchTree opens a recursive watch on /r.
func (r *race) watchTree() *testWatcher {
	return open(r.t, r.proxy, watch.Options{Paths: []string{"/r"}, Recursive: true, Values: true})
}

// drain returns the kind and path of each event until the watcher has no notices left. It omits Children events.
func (w *testWatcher) drain() (all []string) {
	w.t.Helper()
	for {
		require.NoError(w.t, w.conn.Sync(w.ctx, "/"), "Sync") // events arrive before the reply
		if !w.IsBehind() {
			return all
		}
		all = append(all, w.step(false)...)
	}
}

// step processes one batch, which comes from a poll if poll is set. It returns the events like drain.
func (w *testWatcher) step(poll bool) (all []string) {
	w.t.Helper()
	events, err := w.Step(w.ctx, poll)
	require.NoError(w.t, err, "processing a batch")

	for _, e := range slices.DeleteFunc(events, func(e watch.Event) bool { return e.Kind == watch.Children }) {
		all = append(all, string(e.Kind)+" "+e.Path)
	}
	return all
}
