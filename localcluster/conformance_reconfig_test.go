package localcluster_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TestReconfigResultsMatchApacheZooKeeper checks that the embedded server and Apache ZooKeeper handle membership
// changes in the same way.
func TestReconfigResultsMatchApacheZooKeeper(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			clients, members := startReconfigurable(t, engine, 3)
			t.Run("initial members", func(t *testing.T) { conformInitialMembers(t, clients, members) })
			t.Run("removed server keeps serving", func(t *testing.T) { conformRemovedServer(t, clients, members) })
			t.Run("unchanged members", func(t *testing.T) { conformSameMembers(t, clients, members) })
			t.Run("new client port", func(t *testing.T) { conformClientPort(t, clients, members) })
			t.Run("client port in use", func(t *testing.T) { conformTakenPort(t, engine, clients, members) })
		})
	}
}

// conformInitialMembers checks that the version of the initial configuration is the first zxid of the leader's epoch.
func conformInitialMembers(t *testing.T, clients, members []string) {
	for _, addr := range clients {
		got, stat := wiretest.Data(t, wiretest.Connect(t, addr, sessionMillis).Must(wire.OpGetData, wiretest.Read("/zookeeper/config")))
		assert.Equal(t, fmt.Sprintf("%s\nversion=%x", strings.Join(members, "\n"), stat.Mzxid), got, "members")
		assert.NotZero(t, stat.Mzxid, "mzxid of the configuration")
		assert.Zero(t, stat.Mzxid&0xffffffff, "counter part of the configuration's mzxid")
		assert.NotZero(t, stat.Mtime, "mtime of the configuration")
	}
}

// conformClientPort checks that a reconfig can change a server's client port. The old port is closed, but existing
// connections stay open.
func conformClientPort(t *testing.T, clients, members []string) {
	stays, c := wiretest.Connect(t, clients[0], sessionMillis), wiretest.Connect(t, clients[1], sessionMillis)
	l := testport.Listen(t)
	moved := l.Addr().String()
	_ = l.Close() // free the port for the server

	head, _, _ := strings.Cut(members[0], ";")
	c.Must(wire.OpReconfig, &wire.ReconfigRequest{Joining: head + ";" + moved, Config: -1})

	waitUntilServing(t, []string{moved})
	wiretest.Connect(t, moved, sessionMillis).Must(wire.OpExists, wiretest.Read("/"))
	testwait.Until(t, "the old port is closed", func() bool {
		nc, err := net.Dial("tcp", clients[0])
		if err == nil {
			_ = nc.Close()
		}
		return err != nil
	})
	stays.Must(wire.OpExists, wiretest.Read("/"))
}

// conformTakenPort checks that a reconfig succeeds even if the new client port is in use. The embedded server keeps its
// old port, whereas Apache ZooKeeper stops listening.
func conformTakenPort(t *testing.T, engine string, clients, members []string) {
	c := wiretest.Connect(t, clients[2], sessionMillis)
	l := testport.Listen(t)
	defer l.Close()
	taken := l.Addr().String()

	head, _, _ := strings.Cut(members[2], ";")
	now, _ := wiretest.Data(t, c.Must(wire.OpReconfig, &wire.ReconfigRequest{Joining: head + ";" + taken, Config: -1}))
	assert.Contains(t, now, taken, "configuration after the reconfig")

	c.Must(wire.OpCreate, wiretest.Create("/taken", "", 0)) // the server has handled the reconfig by now
	testwait.Until(t, "the old port is open (embedded) or closed (Apache ZooKeeper)", func() bool {
		nc, err := net.Dial("tcp", clients[2])
		if err == nil {
			_ = nc.Close()
		}
		return (err == nil) == (engine == "embedded")
	})
}

// conformRemovedServer checks that a server removed by a reconfig continues as a non-voting follower. Its clients can
// read, write, and add the server back to the ensemble.
func conformRemovedServer(t *testing.T, clients, members []string) {
	out := 0
	for i, addr := range clients {
		if serverMode(t, addr) == "follower" {
			out = i
		}
	}

	c, other := wiretest.Connect(t, clients[out], sessionMillis), wiretest.Connect(t, clients[(out+1)%3], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/mine", "", wire.FlagEphemeral))

	rest := strings.Join(append(append([]string(nil), members[:out]...), members[out+1:]...), "\n")
	now, _ := wiretest.Data(t, c.Must(wire.OpReconfig, &wire.ReconfigRequest{Leaving: fmt.Sprint(out + 1), Config: -1}))
	assert.True(t, strings.HasPrefix(now, rest+"\nversion="),
		"configuration after removing a server: got %q, want the prefix %q", now, rest+"\nversion=")
	assert.Equal(t, "follower", serverMode(t, clients[out]), "mode of the removed server")

	c.Call(wire.OpExists, wiretest.ReadWatch("/a"))
	other.Must(wire.OpCreate, wiretest.Create("/a", "x", 0))
	assert.Equal(t, "/a", c.Event().Path, "event on the removed server")
	c.Must(wire.OpCreate, wiretest.Create("/a/b", "", 0))

	late := wiretest.Connect(t, clients[out], sessionMillis)
	late.Must(wire.OpExists, wiretest.Read("/a/b"))
	late.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/a/b", Version: -1})
	shown, _ := wiretest.Data(t, late.Must(wire.OpGetData, wiretest.Read("/zookeeper/config")))
	assert.Equal(t, now, shown, "configuration on the removed server")

	now, _ = wiretest.Data(t, c.Must(wire.OpReconfig, &wire.ReconfigRequest{NewMembers: strings.Join(members, ","), Config: -1}))
	assert.True(t, strings.HasPrefix(now, strings.Join(members, "\n")+"\nversion="),
		"configuration after adding the server again: got %q, want the prefix %q", now, strings.Join(members, "\n")+"\nversion=")
	c.Must(wire.OpExists, wiretest.Read("/mine"))
}

// conformSameMembers checks that a reconfig that changes nothing succeeds with a new version and does not block the
// next reconfig.
func conformSameMembers(t *testing.T, clients, members []string) {
	c, w := wiretest.Connect(t, clients[0], sessionMillis), wiretest.Connect(t, clients[1], sessionMillis)
	for _, r := range []wire.ReconfigRequest{{NewMembers: strings.Join(members, ","), Config: -1}, {Leaving: "7", Config: -1}, {Joining: members[1], Config: -1}} {
		w.Must(wire.OpExists, wiretest.ReadWatch("/zookeeper/config"))
		reply := c.Must(wire.OpReconfig, &r)
		got, stat := wiretest.Data(t, reply)
		assert.Equal(t, fmt.Sprintf("%s\nversion=%x", strings.Join(members, "\n"), reply.Zxid), got, "members")
		assert.Equal(t, reply.Zxid, stat.Mzxid, "mzxid")
		assert.Equal(t, "/zookeeper/config", w.Event().Path, "event")
	}
}

// serverMode returns the mode that the server reports, such as "leader".
func serverMode(t *testing.T, addr string) string {
	t.Helper()
	got := must.Get(wiretest.Word(addr, "srvr"))(t)
	_, mode, _ := strings.Cut(got, "\nMode: ")
	mode, _, _ = strings.Cut(mode, "\n")
	return mode
}

// startReconfigurable starts n servers that accept a reconfig from any client. It returns their client addresses and
// their server.N configuration lines.
func startReconfigurable(t *testing.T, engine string, n int) (clients, members []string) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir()) // the servers store their shared secret here

	var held []net.Listener
	port := func() string {
		held = append(held, testport.Listen(t))
		_, p, _ := net.SplitHostPort(held[len(held)-1].Addr().String())
		return p
	}

	for i := range n {
		clients = append(clients, "127.0.0.1:"+port())
		members = append(members, fmt.Sprintf("server.%d=127.0.0.1:%s:%s:participant;%s", i+1, port(), port(), clients[i]))
	}
	for _, l := range held {
		_ = l.Close() // free the ports for the servers
	}

	for i := range n {
		dir := t.TempDir()
		data, cfg := filepath.Join(dir, "state"), filepath.Join(dir, "test.cfg")
		text := fmt.Sprintf("tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=%s\nreconfigEnabled=true\nskipACL=yes\nadmin.enableServer=false\n4lw.commands.whitelist=*\n%s\n",
			filepath.ToSlash(data), strings.Join(members, "\n"))
		err := errors.Join(os.Mkdir(data, 0o700), os.WriteFile(filepath.Join(data, "myid"), fmt.Appendln(nil, i+1), 0o600), os.WriteFile(cfg, []byte(text), 0o600))
		require.NoError(t, err)

		if engine == "apache" {
			startApache(t, cfg, nil)
		} else {
			startServe(t, cfg, nil)
		}
	}

	waitUntilServing(t, clients)
	return clients, members
}
