package localcluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestSessionsEndOnOrder disconnects a client, which comes back to its session, and lets the session
// expire, after which it cannot.
func TestSessionsEndOnOrder(t *testing.T) {
	testkind.Embedded(t, "it starts no others")
	ctx := fresh(t)
	c, st := up(t, ctx, localcluster.Spec{Name: "sessions", Size: 3})
	client, watcher := wiretest.Connect(t, st.Servers[1], 20_000), wiretest.Connect(t, st.Servers[2], 20_000)
	client.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))
	owner, err := c.OwnerOf(ctx, "/e")
	if err != nil || owner != client.Resp.SessionID {
		t.Fatalf("0x%x, %v; want 0x%x", owner, err, client.Resp.SessionID)
	}
	if _, err := c.Disconnect(ctx, owner); err != nil {
		t.Fatal(err)
	}
	client.Closed()
	again := func() *wiretest.Client {
		back, err := wiretest.Dial(t, st.Servers[0])
		if err == nil {
			err = back.Hello(wire.ConnectRequest{Timeout: 20_000, SessionID: owner, Password: client.Resp.Password})
		}
		if err != nil {
			t.Fatal(err)
		}
		return back
	}
	back := again()
	back.Must(wire.OpExists, wiretest.Read("/e"))
	watcher.Must(wire.OpSync, &wire.PathRequest{Path: "/e"})
	watcher.Must(wire.OpExists, wiretest.ReadWatch("/e"))
	if _, err := c.Expire(ctx, owner); err != nil {
		t.Fatal(err)
	}
	if e := watcher.Event(); e.Type != wire.EventNodeDeleted || e.Path != "/e" {
		t.Errorf("event %+v", e)
	}
	back.Closed()
	if got := again().Resp.SessionID; got != 0 {
		t.Errorf("session 0x%x goes on", got)
	}
	if _, err := c.Expire(ctx, owner); !errors.Is(err, localcluster.ErrNoSession) {
		t.Errorf("again: %v", err)
	}
}

// TestTickAndSuperUser starts servers on which sessions may be short, and whose super user passes every
// ACL.
func TestTickAndSuperUser(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := fresh(t)
			_, st := up(t, ctx, localcluster.Spec{Name: "quick", Size: 1, Engine: engine, Tick: 50 * time.Millisecond, Super: "root:pw"})
			c := wiretest.Connect(t, st.Servers[0], 1)
			equal(t, "the shortest timeout", c.Resp.Timeout, 100)
			c = wiretest.Connect(t, st.Servers[0], 1000)
			c.Must(wire.OpCreate, &wire.CreateRequest{Path: "/a", ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "x:y"}}})
			equal(t, "a read without the password", code(c.Call(wire.OpGetData, wiretest.Read("/a"))), wire.CodeNoAuth)
			c.Must(wire.OpAuth, &wire.AuthRequest{Scheme: "digest", Auth: []byte("root:pw")})
			c.Must(wire.OpGetData, wiretest.Read("/a"))
			if _, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "quick", Super: "root:other"}); !errors.Is(err, localcluster.ErrBadSpec) {
				t.Errorf("another password: %v", err)
			}
		})
	}
}
