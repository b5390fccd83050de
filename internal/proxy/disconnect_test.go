package proxy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestSessionSurvivesInjectedDisconnect(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "disconnect create /*/b")
	c := f.connect()

	f.pipelineCreates(c, "/a", "/b", "/c")
	assertReply(t, c, 1, wire.CodeOK)
	assertReply(t, c, 2, wire.CodeOK)
	requireClosed(t, c)

	assert.Equal(t, []string{"/a", "/b"}, f.existing("/a", "/b", "/c"), "created znodes")
	assert.Equal(t, c.Resp.SessionID, must.Get(f.resume(c))(t).Resp.SessionID, "resumed session")
}

func TestInjectedDisconnectPreventsDeliveryOfWatchEvent(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "disconnect getChildren")
	c := f.connect()
	c.Must(wire.OpGetChildren, wiretest.ReadWatch(f.root))
	f.direct.Must(wire.OpCreate, f.create("/a"))
	frame, err := c.Frame()
	assert.Error(t, err, "got the frame %q, want a closed connection", frame)
}

func TestInjectedOutageRefusesNewConnections(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "disconnect 1h create")
	c, bystander := f.connect(), f.connect()

	c.Must(wire.OpCreate, f.create("/a"))
	requireClosed(t, c)

	_, err := f.resume(c)
	assert.Error(t, err, "resume the session during the outage")
	assert.Error(t, f.dial().Hello(wire.ConnectRequest{Timeout: sessionTimeout}), "open a session during the outage")
	bystander.Must(wire.OpExists, wiretest.Read(f.root))
}

func TestProxyKeepsSessionAliveDuringLongInjectedOutage(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "disconnect 11s create /*/a", "disconnect 1ms create /*/b")
	c, second := wiretest.Connect(t, f.addr, 8000), wiretest.Connect(t, f.addr, 8000)

	c.Must(wire.OpCreate, wiretest.Create(f.root+"/a", "", wire.FlagEphemeral))
	// Creating /a made the proxy refuse all connections for 11s. Creating /b triggers a second outage of only 1ms, but
	// the second client cannot reconnect either until the first outage ends.
	second.Must(wire.OpCreate, wiretest.Create(f.root+"/b", "", wire.FlagEphemeral))
	requireClosed(t, c)

	testwait.Until(t, "the outage is over", func() bool {
		time.Sleep(100 * time.Millisecond) // poll slowly, because each attempt opens a connection
		_, err := f.resume(c)
		return err == nil
	})
	assert.Equal(t, []string{"/a", "/b"}, f.existing("/a", "/b"), "remaining ephemeral znodes")
}
