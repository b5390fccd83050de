package localcluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
)

// TestSessionResumesAfterDisconnectButNotAfterExpiry checks that a client can resume its session after Disconnect, but
// not after Expire.
func TestSessionResumesAfterDisconnectButNotAfterExpiry(t *testing.T) {
	testkind.Embedded(t, "the test does not use the Apache engine")
	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "sessions", Size: 3})
	client, watcher := wiretest.Connect(t, st.Servers[1], sessionMillis), wiretest.Connect(t, st.Servers[2], sessionMillis)
	client.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))

	owner, err := c.OwnerOf(ctx, "/e")
	require.NoError(t, err, "OwnerOf(/e)")
	require.Equal(t, client.Resp.SessionID, owner, "OwnerOf(/e)")

	must.Get(c.Disconnect(ctx, owner))(t)
	client.Closed()

	resume := func() *wiretest.Client {
		back, err := wiretest.Dial(t, st.Servers[0])
		if err == nil {
			err = back.Hello(wire.ConnectRequest{Timeout: sessionMillis, SessionID: owner, Password: client.Resp.Password})
		}
		require.NoError(t, err)
		return back
	}
	back := resume()
	back.Must(wire.OpExists, wiretest.Read("/e"))

	watcher.Must(wire.OpSync, &wire.PathRequest{Path: "/e"})
	watcher.Must(wire.OpExists, wiretest.ReadWatch("/e"))
	must.Get(c.Expire(ctx, owner))(t)
	e := watcher.Event()
	assert.Equal(t, wire.EventNodeDeleted, e.Type, "watch event after Expire: Type")
	assert.Equal(t, "/e", e.Path, "watch event after Expire: Path")
	back.Closed()
	assert.Zero(t, resume().Resp.SessionID, "session ID when resuming an expired session")

	_, err = c.Expire(ctx, owner)
	assert.ErrorIs(t, err, localcluster.ErrNoSession, "expire the session a second time")
}

func TestMinimumSessionTimeoutIsTwiceConfiguredTickTime(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			_, st := startCluster(t, useTempStateDir(t), localcluster.Spec{Name: "quick", Size: 1, Engine: engine, Tick: 50 * time.Millisecond})
			assert.Equal(t, int32(100), wiretest.Connect(t, st.Servers[0], 1).Resp.Timeout, "session timeout after requesting 1 ms")
		})
	}
}

func TestSuperUserBypassesACLs(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			_, st := startCluster(t, ctx, localcluster.Spec{Name: "super", Size: 1, Engine: engine, Super: "root:pw"})
			c := wiretest.Connect(t, st.Servers[0], sessionMillis)
			c.Must(wire.OpCreate, &wire.CreateRequest{Path: "/a", ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "x:y"}}})
			assert.Equal(t, wire.CodeNoAuth, c.Call(wire.OpGetData, wiretest.Read("/a")).Err, "a read without the password")

			c.Must(wire.OpAuth, &wire.AuthRequest{Scheme: "digest", Auth: []byte("root:pw")})
			c.Must(wire.OpGetData, wiretest.Read("/a"))

			_, _, err := localcluster.Up(ctx, localcluster.Spec{Name: "super", Super: "root:other"})
			assert.ErrorIs(t, err, localcluster.ErrBadSpec, "Up with a different superuser password")
		})
	}
}
