//go:build unix

package examples_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// redisSocket is relative to the workspace, because the path of a Unix socket must be short.
const redisSocket = "redis.sock"

// broker is a Redis server with the stream "events".
type broker struct {
	ws    *workspace
	items []string // the queue item that each published event should become
}

// startBroker starts a Redis server that listens only on a Unix socket, and directs the bridge to it.
func startBroker(ws *workspace) *broker {
	ws.t.Helper()
	testkind.Program(ws.t, "jq")
	testkind.Program(ws.t, "redis-cli")

	server := exec.CommandContext(ws.t.Context(), testkind.Program(ws.t, "redis-server"), "--port", "0", "--unixsocket", redisSocket, "--save", "")
	server.Dir = ws.dir
	ws.start(server)

	// While the file "stall" exists, the bridge hangs between its push and its acknowledgement.
	ws.script("redis", `while [ "$2" = xack ] && [ -e stall ]; do echo yes > stalled; sleep 0.1; done
		exec redis-cli -s `+redisSocket+` "$@"`)
	ws.env = append(ws.env, "REDIS_CLI=./redis")

	testwait.Until(ws.t, "Redis answers", func() bool {
		_, err := ws.run("redis", "-e", "ping")
		return err == nil
	})
	return &broker{ws: ws}
}

// publish adds n events to the stream.
func (b *broker) publish(n int) {
	b.ws.t.Helper()
	for range n {
		number := fmt.Sprint(len(b.items))
		must.Get(b.ws.run("redis", "-e", "xadd", "events", "*", "n", number, "text", "two  \"lines\"\n"))(b.ws.t)
		b.items = append(b.items, `{"n":"`+number+`","text":"two  \"lines\"\n"}`+"\n")
	}
}

// stallBridge publishes events, and waits until the bridge has pushed the first but not acknowledged it.
func (b *broker) stallBridge() (release func()) {
	t := b.ws.t
	t.Helper()
	stall := filepath.Join(b.ws.dir, "stall")
	require.NoError(t, os.RemoveAll(filepath.Join(b.ws.dir, "stalled")))
	require.NoError(t, os.WriteFile(stall, nil, 0o600))

	b.publish(3)
	testwait.Until(t, "the bridge stalls", func() bool { return b.ws.read("stalled") != "" })
	return func() { require.NoError(t, os.Remove(stall)) }
}

// awaitDelivery waits until the bridge has read and acknowledged all events.
func (b *broker) awaitDelivery() {
	b.ws.t.Helper()
	testwait.Until(b.ws.t, "all events are acknowledged", func() bool {
		group := must.Get(b.ws.run("redis", "-e", "--json", "xinfo", "groups", "events"))(b.ws.t)
		return strings.Contains(group, `"pending":0,`) && strings.Contains(group, `"lag":0}`)
	})
}

// start starts a process that gets SIGTERM when the test finishes.
func (ws *workspace) start(c *exec.Cmd) *exec.Cmd {
	ws.t.Helper()
	c.Stderr = ws.t.Output()
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	c.WaitDelay = testwait.Timeout

	require.NoError(ws.t, c.Start(), "starting %q", c.Args)
	ws.t.Cleanup(func() { c.Wait() })
	return c
}

// Both faults strike between a push and its acknowledgement, so the next bridge reads that event again.
func TestRedisBridgeDeliversEachEventOnceDespiteKillAndSessionExpiry(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	link := wiretest.NewProxy(t, testzk.First(servers))
	ws := newWorkspaceOn(t, func(*testing.T, string) string { return link.Addr })
	redis := startBroker(ws)

	script := must.Get(filepath.Abs("redis-bridge.sh"))(t)
	startBridge := func() *exec.Cmd {
		return ws.start(ws.command("zooctl", "elect", "run", "/bridge", "--rejoin", "--session-timeout", "6s", "--", script, "/todo", "events"))
	}
	hasNoLeader := func() bool {
		names, _, _ := conn.Children(t.Context(), "/bridge")
		return !strings.Contains(strings.Join(names, " "), "latch-")
	}

	redis.publish(3)
	first := startBridge()
	redis.awaitDelivery()

	release := redis.stallBridge()
	require.NoError(t, first.Process.Kill(), "killing the first bridge")
	testwait.Until(t, "the killed bridge has left the election", hasNoLeader)
	release()
	startBridge()
	redis.awaitDelivery()

	release = redis.stallBridge()
	link.Close()
	link.Sever()
	testwait.Until(t, "the session of the bridge expires", hasNoLeader)
	release()
	redis.publish(3)
	link.Open()
	redis.awaitDelivery()

	got := must.Get(ws.run("zooctl", "queue", "pop", "/todo", "--all", "-0"))(t)
	assert.Equal(t, redis.items, strings.Split(strings.TrimSuffix(got, "\x00"), "\x00"), "items in the queue")
}
