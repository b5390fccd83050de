package queue_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// pushAsCommand opens a session, pushes items to /q and closes the session. Like 'zooctl queue push', it continues
// on a new session if the first one expires.
func pushAsCommand(t *testing.T, servers string, items [][]byte, o queue.PushOptions) (int, error) {
	t.Helper()
	c := testzk.Dial(t, servers)
	defer func() { _ = c.Close() }()
	return openQueue(t, c, queue.Kazoo).Push(session.OneShot(session.OwnedByProgram(t.Context())), items, o)
}

func TestPushLeavesNoTemporaryZnodes(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	one := [][]byte{[]byte("item")}

	check := func(what string, items [][]byte, want error, entries int) {
		t.Helper()
		_, err := pushAsCommand(t, servers, items, queue.PushOptions{})
		assert.ErrorIs(t, err, want, "result of %v", what)
		assert.Empty(t, clustertest.Children(t, c, "/q/pushing"), "temporary znodes after %v", what)
		assert.Len(t, clustertest.Children(t, c, "/q/entries"), entries, "items after %v", what)
	}
	setPerms := func(path string, perms wire.Perm) {
		t.Helper()
		_, err := c.SetACL(t.Context(), path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any)
		require.NoError(t, err, "SetACL")
	}

	check("the first push", one, nil, 1)
	check("the second push", one, nil, 2)
	check("a push beyond the limit", make([][]byte, queue.MaxEntries), queue.ErrFull, 2)

	setPerms("/q/entries", wire.PermAll&^wire.PermCreate)
	check("a push without create permission", one, ops.ErrNoAuth, 2)

	setPerms("/q/entries", wire.PermAll)
	setPerms("/q/pushing", wire.PermAll&^wire.PermDelete)
	check("a push without delete permission", one, nil, 3)
}

// The session expires during Push. The client finds out whether its item was added by checking PushOptions.ID or a
// temporary marker znode. If neither is available and the queue has a new item, Push must return ErrOutcomeUnknown.
func TestPushDoesNotDuplicateItemAfterSessionExpiry(t *testing.T) {
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	c, one := testzk.Dial(t, server), [][]byte{[]byte("item")}
	_, err := pushAsCommand(t, server, one, queue.PushOptions{ID: "first"})
	require.NoError(t, err)

	for _, k := range []struct {
		applied, noToken bool
		id               string
		want             error
	}{
		{}, {applied: true}, {id: "a"}, {applied: true, id: "b"},
		{noToken: true}, {applied: true, noToken: true, want: ops.ErrOutcomeUnknown},
	} {
		if k.noToken {
			acl := []wire.ACL{{Perms: wire.PermAll &^ wire.PermDelete, Scheme: "world", ID: "anyone"}}
			_, err := c.SetACL(t.Context(), "/q/pushing", acl, ops.Any)
			require.NoError(t, err, "SetACL")
		}

		before := len(clustertest.Children(t, c, "/q/entries"))
		cut := false
		rules := faultproxy.Rules{
			Request: func(r faultproxy.Request) faultproxy.Fate {
				hit := !cut && slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return strings.Contains(op.Create.Path, "/q/entries/") })
				cut = cut || hit
				return faultproxy.Fate{Cut: hit && !k.applied, CutReply: hit && k.applied}
			},
			Connect: func(hello *wire.ConnectRequest) *wire.ConnectResponse {
				if hello.SessionID != 0 {
					handle := ops.SessionHandle{Servers: []string{server}, Session: hello.SessionID, Password: hello.Password, Timeout: c.SessionTimeout()}
					assert.NoError(t, handle.End(t.Context()), "expiring the session")
				}
				return nil
			},
		}

		n, err := pushAsCommand(t, faultproxy.New(t, server, rules).Addr, one, queue.PushOptions{ID: k.id})
		added := len(clustertest.Children(t, c, "/q/entries")) - before
		assert.True(t, cut, "%+v: the proxy must interrupt the push", k)
		assert.ErrorIs(t, err, k.want, "%+v: Push", k)
		assert.Equal(t, 1, added, "%+v: items added to the queue", k)
		if err == nil {
			assert.Equal(t, 1, n, "%+v: count returned by Push", k)
		}
	}
}

// ZooKeeper rejects ephemeral znodes if localSessionsEnabled is set without localSessionsUpgradingEnabled. A follower
// returns EphemeralOnLocalSession for a plain create request, and SessionExpired for other requests. Push must succeed
// in both cases.
func TestPushSucceedsEvenIfServerRejectsEphemeralZnodes(t *testing.T) {
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	c := testzk.Dial(t, server)

	pushes := 0
	for _, code := range []wire.Code{wire.CodeEphemeralOnLocalSession, wire.CodeSessionExpired} {
		proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			switch {
			case r.Op == wire.OpCreate && strings.HasSuffix(r.Path, "/none/none"):
				return faultproxy.Fate{Code: wire.CodeEphemeralOnLocalSession}
			case r.Op == wire.OpMulti && r.Ops[0].Create.Flags == wire.FlagEphemeral:
				rejection := wire.MultiResponse{Results: slices.Repeat([]wire.MultiResult{{Op: wire.OpError, Err: wire.CodeRuntimeInconsistency}}, len(r.Ops))}
				rejection.Results[0].Err = code
				return faultproxy.Fate{Body: &rejection}
			}
			return faultproxy.Fate{}
		}})

		for _, o := range []queue.PushOptions{{}, {ID: code.Error()}, {Lines: true}} {
			pushes++
			n, err := pushAsCommand(t, proxy.Addr, [][]byte{nil}, o)
			assert.Equal(t, 1, n, "%v, %+v: count returned by Push", code, o)
			assert.NoError(t, err, "%v, %+v: Push", code, o)
			assert.Len(t, clustertest.Children(t, c, "/q/entries"), pushes, "%v, %+v: items in the queue", code, o)
		}
	}

	assert.Empty(t, clustertest.Children(t, c, "/q/pushing"), "remaining temporary znodes")
}

func TestPushedItemInheritsQueueACL(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	restricted := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}
	_, err := c.Create(t.Context(), "/q", nil, ops.CreateOptions{ACL: restricted})
	require.NoError(t, err, "Create")

	for range 2 { // the second push creates an idempotency token before it knows the queue's ACL
		_, err := pushAsCommand(t, servers, [][]byte{nil}, queue.PushOptions{})
		require.NoError(t, err)
	}

	acl, stat, err := c.ACL(t.Context(), "/q/entries/entry-100-0000000001")
	assert.NoError(t, err, "ACL")
	assert.Equal(t, restricted, acl, "ACL of the item")
	assert.Zero(t, stat.Aversion, "ACL version of the item")
}
