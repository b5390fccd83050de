package proxy_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestExpireAfterEndsOnlyTheIdleSessionThatGotTheReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "expire-after getChildren")
	c, bystander := f.connect(), f.connect()
	c.Must(wire.OpCreate, wiretest.Create(f.root+"/a", "", wire.FlagEphemeral))
	bystander.Must(wire.OpCreate, wiretest.Create(f.root+"/b", "", wire.FlagEphemeral))

	c.Must(wire.OpGetChildren, wiretest.ReadWatch(f.root))
	frame, err := c.Frame()
	assert.Error(t, err, "got the frame %q, want a closed connection", frame)

	assert.Equal(t, "by the proxy", f.awaitState(traffic.Closed).Reason, "reason for the end of the session")
	assert.Equal(t, []string{"/b"}, f.existing("/a", "/b"), "remaining ephemeral znodes")
}

func TestClientCannotEscapeExpireAfterByDisconnecting(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "expire-after create")
	c := f.connect()
	c.Must(wire.OpCreate, wiretest.Create(f.root+"/a", "", wire.FlagEphemeral))
	c.Conn.Close()
	f.awaitState(traffic.Closed)
	testwait.Until(t, "the ephemeral znode is deleted", func() bool { return !f.exists("/a") })
}

func TestFaultAfterReplyStopsPipelinedRequests(t *testing.T) {
	t.Parallel()
	for action, state := range map[string]traffic.State{"expire-after": traffic.Closed, "silence-after 1h": traffic.Silenced} {
		f := newFixture(t, proxy.Config{}, action+" create /*/b")
		c := f.connect()
		f.pipelineCreates(c, "/a", "/b", "/c")
		assertReply(t, c, 1, wire.CodeOK)
		assertReply(t, c, 2, wire.CodeOK)
		f.awaitState(state)
		assert.Equal(t, []string{"/a", "/b"}, f.existing("/a", "/b", "/c"), "znodes created under %s", action)
	}
}

func TestSessionSurvivesShortSilenceAfterReply(t *testing.T) {
	t.Parallel()
	f := newFixture(t, proxy.Config{}, "silence-after 20ms create")
	c := f.connect()
	f.pipelineCreates(c, "/a", "/b")
	assertReply(t, c, 1, wire.CodeOK)
	assertReply(t, c, 2, wire.CodeOK)
}
