//go:build linux || darwin

package repl_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestBackgroundJobsPrintAboveTheLineBeingEdited(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/app", "/release")
	w := shellOn(t, servers)

	w.Send("watch /app &\r")
	w.Shows("[1] watch /app")
	w.Send("lock run /l -- echo the lock is ours &\r")
	w.Shows("the lock is ours\n")
	w.Shows("[2] ended with 0")
	w.Send("elect watch /e &\r")
	w.Shows("[3] elect watch /e")

	w.Send("say half")
	w.Shows("> say half\n")
	testwait.Until(t, "the watches are set", func() bool { return testzk.Watches(t, servers) > 1 })
	must.Get(conn.Set(t.Context(), "/app", []byte("new"), ops.Any))(t)
	w.Shows("changed  /app")
	w.Shows("> say half\n")

	w.Send("\x03exit\r")
	w.Ends()
}

func TestSessionExpiryNoticeListsLostEphemerals(t *testing.T) {
	t.Parallel()
	testkind.Embedded(t, "Apache ZooKeeper cannot expire a session on request")
	e := clustertest.New(t)
	proxy := e.Proxy()
	w := shellOn(t, proxy.Servers())
	w.Send("create -e /here x\r")
	w.Shows("\n/here\n")
	w.Send("say half")

	// The shell asks for its ephemeral znodes in the background, so that the prompt does not wait.
	testwait.Until(t, "the shell has learned of its ephemeral znode", func() bool {
		created := false
		return slices.ContainsFunc(proxy.Trace(), func(l clustertest.TraceLine) bool {
			created = created || strings.HasPrefix(l.Op, "create")
			return created && l.Op == "getEphemerals"
		})
	})

	conn := e.Connect()
	stat, err := conn.Stat(t.Context(), "/here")
	require.NoError(t, err)
	e.Expire(stat.EphemeralOwner)
	w.Shows("zooctl: the session was lost, and with it the ephemeral /here; the next command")
	w.Shows("> say half\n")

	w.Send("\x03ls /\r")
	w.Shows("zookeeper/\n")

	w.Send("exit\r")
	w.Ends()
}

// ZooKeeper 3.5 closes the connection when the shell asks for its ephemeral znodes. A write on that connection may lose
// its reply.
func TestFirstWriteOfTheShellSucceedsOnZooKeeper35(t *testing.T) {
	t.Parallel()
	hasHungUp := false
	wasRefused := false
	proxy := faultproxy.New(t, testzk.First(clustertest.Start(t, 1)), faultproxy.Rules{
		Connect: func(*wire.ConnectRequest) *wire.ConnectResponse {
			hasHungUp = wasRefused
			return nil
		},
		Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op == wire.OpGetEphemerals {
				wasRefused = true
				return faultproxy.Fate{Code: wire.CodeUnimplemented}
			}
			return faultproxy.Fate{CutReply: r.Op.IsWrite() && !hasHungUp}
		},
	})

	w := shellOn(t, proxy.Addr)
	w.Send("create -s /n- x\r")
	w.Shows("\n/n-0")

	w.Send("exit\r")
	w.Ends()
}

// The shell must print a notice when the ensemble loses its quorum and when it recovers. The user must be able to keep
// typing while no server responds.
func TestShellReportsQuorumLossAndRecovery(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t, clustertest.Size(3))
	w := shellOn(t, e.Servers())
	w.Send("ls /\r")
	w.Shows("zookeeper/\n")
	w.Send("get /z")
	w.Shows("> get /z\n")

	e.Kill("majority")
	w.Shows("the ensemble has no quorum: no answer from 127.0.0.1:")
	w.Shows("(not connected) 127.0.0.1:")
	e.Pause("minority")
	w.Send("ookeeper/q")
	w.Shows("> get /zookeeper/q\n")

	e.Heal()
	e.Start("all")
	w.Shows("zooctl: connected to 127.0.0.1:")
	w.Shows("/zookeeper/quota")

	w.Send("\x03exit\r")
	w.Ends()
}

// Tab completion uses its own ZooKeeper session. If a completion request times out while that session is reconnecting,
// the suggestions must appear once the session has reconnected.
func TestCompletionMenuAppearsOnceShellHasReconnected(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	testkind.Embedded(t, "the test partitions the servers")
	e := clustertest.New(t, clustertest.Size(3))
	proxy := e.Proxy()
	w := shellOn(t, proxy.Servers())
	w.Send("whoami\r")
	w.Shows("ip ")

	silence := proxy.Fault("silence 10m sync /zookeeper once")
	w.Send("get /zookeeper/q")
	silence.Wait()
	e.Isolate("1", "2")
	w.Shows("its servers do not find each other")

	e.Heal()
	w.Shows("/zookeeper/quota")

	w.Send("\x03exit\r")
	w.Ends()
}
