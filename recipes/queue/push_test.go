package queue_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes/queue"
)

// pushAsCommand pushes items to /q on a session of its own, as 'queue push' does.
func pushAsCommand(t *testing.T, servers string, items [][]byte, o queue.PushOptions) (int, error) {
	t.Helper()
	c := clustertest.Dial(t, servers)
	defer func() { _ = c.Close() }()
	return open(t, c, queue.Kazoo).Push(session.OneShot(session.OwnedByProgram(t.Context())), items, o)
}

func TestPushLeavesNoTicketOrMark(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	one := [][]byte{[]byte("item")}
	check := func(what string, items [][]byte, want error, entries int) {
		t.Helper()
		if _, err := pushAsCommand(t, servers, items, queue.PushOptions{}); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
		if left := clustertest.Children(t, c, "/q/pushing"); len(left) > 0 {
			t.Errorf("%s has left %v", what, left)
		}
		if got := clustertest.Children(t, c, "/q/entries"); len(got) != entries {
			t.Errorf("after %s the queue has %v, want %d items", what, got, entries)
		}
	}
	permit := func(path string, perms wire.Perm) {
		t.Helper()
		if _, err := c.SetACL(t.Context(), path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	check("the first push", one, nil, 1)
	check("the second push", one, nil, 2)
	check("a push beyond the limit", make([][]byte, queue.MaxEntries), queue.ErrFull, 2)
	permit("/q/entries", wire.PermAll&^wire.PermCreate)
	check("a refused push", one, ops.ErrNoAuth, 2)
	permit("/q/entries", wire.PermAll)
	permit("/q/pushing", wire.PermAll&^wire.PermDelete)
	check("a push that may not delete", one, nil, 3)
}

// A ticket or an id outlasts the session. Without either, a new session knows only whether any item has come since.
func TestPushThatLosesItsSessionAddsItsItemOnce(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	c, one := clustertest.Dial(t, server), [][]byte{[]byte("item")}
	if _, err := pushAsCommand(t, server, one, queue.PushOptions{ID: "first"}); err != nil {
		t.Fatal(err)
	}
	for _, k := range []struct {
		applied, noTicket bool
		id                string
		want              error
	}{
		{}, {applied: true}, {id: "a"}, {applied: true, id: "b"},
		{noTicket: true}, {applied: true, noTicket: true, want: ops.ErrOutcomeUnknown},
	} {
		if k.noTicket {
			acl := []wire.ACL{{Perms: wire.PermAll &^ wire.PermDelete, Scheme: "world", ID: "anyone"}}
			if _, err := c.SetACL(t.Context(), "/q/pushing", acl, ops.Any); err != nil {
				t.Fatal(err)
			}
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
					if err := handle.End(t.Context()); err != nil {
						t.Error(err)
					}
				}
				return nil
			},
		}
		n, err := pushAsCommand(t, faultproxy.New(t, server, rules).Addr, one, queue.PushOptions{ID: k.id})
		added := len(clustertest.Children(t, c, "/q/entries")) - before
		if !cut || !errors.Is(err, k.want) || added != 1 || (err == nil && n != 1) {
			t.Errorf("%+v: returns %d, %v, and has added %d items", k, n, err, added)
		}
	}
}

// A server with local sessions that it does not upgrade refuses ephemeral znodes. A follower says that the session has
// expired, unless the request is a plain create.
func TestPushWorksOnALocalSession(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	c := clustertest.Dial(t, server)
	pushes := 0
	for _, code := range []wire.Code{wire.CodeEphemeralOnLocalSession, wire.CodeSessionExpired} {
		proxy := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			switch {
			case r.Op == wire.OpCreate && strings.HasSuffix(r.Path, "/none/none"):
				return faultproxy.Fate{Code: wire.CodeEphemeralOnLocalSession}
			case r.Op == wire.OpMulti && r.Ops[0].Create.Flags == wire.FlagEphemeral:
				refusal := wire.MultiResponse{Results: slices.Repeat([]wire.MultiResult{{Op: wire.OpError, Err: wire.CodeRuntimeInconsistency}}, len(r.Ops))}
				refusal.Results[0].Err = code
				return faultproxy.Fate{Body: &refusal}
			}
			return faultproxy.Fate{}
		}})
		for _, o := range []queue.PushOptions{{}, {ID: code.Error()}, {Lines: true}} {
			pushes++
			n, err := pushAsCommand(t, proxy.Addr, [][]byte{nil}, o)
			if items := clustertest.Children(t, c, "/q/entries"); n != 1 || err != nil || len(items) != pushes {
				t.Errorf("%v, %+v: returns %d, %v, and the queue has %v", code, o, n, err, items)
			}
		}
	}
	if left := clustertest.Children(t, c, "/q/pushing"); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestPushGivesItsItemTheACLOfTheQueue(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	closed := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}
	if _, err := c.Create(t.Context(), "/q", nil, ops.CreateOptions{ACL: closed}); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second has a ticket, whose ACL is a guess
		if _, err := pushAsCommand(t, servers, [][]byte{nil}, queue.PushOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	if acl, stat, err := c.ACL(t.Context(), "/q/entries/entry-100-0000000001"); err != nil || !slices.Equal(acl, closed) || stat.Aversion != 0 {
		t.Errorf("the item has the ACL %v in version %d: %v", acl, stat.Aversion, err)
	}
}
