package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func allowReconfig(_ int, c *server.Config) { c.Reconfig, c.SkipACL = true, true }

// join starts a server that waits to be added to the ensemble, and returns its index.
func (e *ensemble) join() int {
	e.t.Helper()
	i := len(e.servers)
	c, p := testport.Listen(e.t), testport.Listen(e.t)
	e.t.Cleanup(e.stopAll) // stop the servers before another test can reuse their ports

	e.servers = append(e.servers, nil)
	e.dirs = append(e.dirs, e.t.TempDir())
	e.clients = append(e.clients, c.Addr().String())
	e.peers = append(e.peers, server.Peer{ID: uint64(i + 1), Addr: p.Addr().String(), Client: c.Addr().String()})

	configure := e.configure
	e.configure = func(i int, c *server.Config) {
		configure(i, c)
		c.Join = true
	}
	e.start(i, c, p)
	e.configure = configure
	return i
}

// serverLine formats server i as a server.N line for a reconfig request.
func (e *ensemble) serverLine(i int, role string) string {
	p := e.peers[i]
	_, port, _ := strings.Cut(p.Client, ":")
	return fmt.Sprintf("server.%d=%s:%s:%s;%s", p.ID, p.Addr, port, role, p.Client)
}

// unreachableServerLine returns a server.N line for a voter that is not running.
func unreachableServerLine(t *testing.T, id int) string {
	return fmt.Sprintf("server.%d=%s:2:participant;127.0.0.1:3", id, unusedAddr(t))
}

// config returns the data and Stat of /zookeeper/config on server i.
func (e *ensemble) config(i int) (string, wire.Stat) {
	e.t.Helper()
	return wiretest.Data(e.t, e.connect(i).Must(wire.OpGetData, wiretest.Read(tree.ConfigPath)))
}

// TestConfigZnodeInitiallyListsMembersWithVersionZero checks that /zookeeper/config initially lists the members with
// version 0, and is empty on a standalone server, as in Apache ZooKeeper.
func TestConfigZnodeInitiallyListsMembersWithVersionZero(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)

	want := ""
	for i := range 3 {
		want += e.serverLine(i, "participant") + "\n"
	}
	want += "version=0"

	for i := range 3 {
		got, stat := e.config(i)
		assert.Equal(t, want, got, "/zookeeper/config on server %d", i+1)
		assert.Equal(t, int32(-1), stat.Version, "/zookeeper/config on server %d: Version", i+1)
		assert.Zero(t, stat.Mzxid, "/zookeeper/config on server %d: Mzxid", i+1)
		assert.Equal(t, int32(-1), stat.Aversion, "/zookeeper/config on server %d: Aversion", i+1)
	}

	got, stat := startEnsemble(t, 1, tick).config(0)
	assert.Empty(t, got, "/zookeeper/config on a standalone server")
	assert.Zero(t, stat.Version, "/zookeeper/config on a standalone server: Version")
}

// TestReconfigChangesEnsembleMembersAndRoles adds a server, removes one, and turns a voter into an observer. Each reply
// must contain the new configuration, and a watch on the configuration must fire.
func TestReconfigChangesEnsembleMembersAndRoles(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startWith(t, 3, tick, allowReconfig)
	c, w := e.connect(0), e.connect(1)
	for k := range 100 {
		c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/n%d", k), "", 0))
	}
	w.Must(wire.OpGetData, wiretest.ReadWatch(tree.ConfigPath))

	four := e.join()
	got, _ := wiretest.Word(e.clients[four], "srvr")
	assert.Equal(t, "This ZooKeeper instance is not currently serving requests\n", got,
		"srvr response of a server that has not been added yet")

	version := func(r wire.ReconfigRequest, want ...string) int64 {
		t.Helper()
		reply := c.Must(wire.OpReconfig, &r)
		data, stat := wiretest.Data(t, reply)
		if all := strings.Join(want, "\n") + fmt.Sprintf("\nversion=%x", stat.Mzxid); data != all {
			t.Errorf("reconfig %+v: %q, want %q", r, data, all)
		}
		assert.Equal(t, reply.Zxid, stat.Mzxid, "Stat in the reconfig reply: Mzxid")
		assert.Equal(t, int32(-1), stat.Version, "Stat in the reconfig reply: Version")
		assert.NotZero(t, stat.Mtime, "Stat in the reconfig reply: Mtime")
		return stat.Mzxid
	}
	line := func(i int) string { return e.serverLine(i, "participant") }

	v := version(wire.ReconfigRequest{Joining: line(four), Config: -1}, line(0), line(1), line(2), line(3))
	assert.Equal(t, wire.WatcherEvent{Type: wire.EventNodeDataChanged, State: 3, Path: tree.ConfigPath}, w.Event(),
		"watch event after the reconfig")
	n := e.connect(four)
	n.Must(wire.OpExists, wiretest.Read("/n99"))
	n.Must(wire.OpCreate, wiretest.Create("/by-four", "", 0))
	got, _ = wiretest.Word(e.clients[four], "mntr")
	assert.Contains(t, got, "zk_quorum_size\t4\n", "mntr response of the new server")

	v = version(wire.ReconfigRequest{Leaving: "2", Joining: e.serverLine(four, "observer"), Config: v}, line(0), line(2), e.serverLine(four, "observer"))
	w.Must(wire.OpCreate, wiretest.Create("/by-removed", "", 0))
	n.Must(wire.OpCreate, wiretest.Create("/by-observer", "", 0))
	got, _ = wiretest.Word(e.clients[four], "srvr")
	assert.Contains(t, got, "Mode: observer\n", "srvr response of the observer")

	version(wire.ReconfigRequest{NewMembers: strings.Join([]string{line(four), line(1), line(0)}, ","), Config: v}, line(0), line(1), line(3))
	for _, i := range []int{0, 1, 3} {
		e.connect(i).Must(wire.OpExists, wiretest.Read("/by-observer"))
	}
	c.Must(wire.OpSync, &wire.PathRequest{Path: "/"}) // the connection is still usable
}

// When a reconfig removes the leader, another server must take over, and the client must receive the reply to the
// reconfig.
func TestReconfigRemovesLeader(t *testing.T) {
	t.Parallel()
	e := startWith(t, 3, tick, allowReconfig)
	e.connect(0)
	lead := e.leader()
	c := e.connect((lead + 1) % 3)

	var want []string
	for i := range 3 {
		if i != lead {
			want = append(want, e.serverLine(i, "participant"))
		}
	}

	data, _ := wiretest.Data(t, c.Must(wire.OpReconfig, &wire.ReconfigRequest{Leaving: fmt.Sprint(lead + 1), Config: -1}))
	assert.True(t, strings.HasPrefix(data, strings.Join(want, "\n")+"\nversion="),
		"configuration after removing the leader: got %q, want the prefix %q", data, strings.Join(want, "\n")+"\nversion=")

	c.Must(wire.OpCreate, wiretest.Create("/after", "", 0))
	e.leader(lead) // wait until another server leads
	waitForResponse(t, e.clients[lead], "srvr", "Mode: follower")
}

// A client connected to a lagging follower sends a reconfig that removes the leader. The follower learns of the new
// leader before it applies the reconfig, and must not disconnect the client.
func TestClientThatRemovesTheLeaderByReconfigStaysConnected(t *testing.T) {
	t.Parallel()
	e := startWith(t, 3, tick, allowReconfig)
	e.connect(0)
	lead := e.leader()
	late := (lead + 1) % 3
	c := e.connect(late)
	e.servers[lead].SetLinks([]server.Link{{Peer: uint64(late + 1), Delay: 200 * time.Millisecond}})

	c.Must(wire.OpReconfig, &wire.ReconfigRequest{Leaving: fmt.Sprint(lead + 1), Config: -1})
	c.Must(wire.OpCreate, wiretest.Create("/after", "", 0))
}

func TestWritesSucceedWhileServerBecomesObserver(t *testing.T) {
	t.Parallel()
	e := startWith(t, 3, tick, allowReconfig)
	e.connect(0)
	lead := e.leader()
	late := (lead + 1) % 3
	asks, writes := e.connect(lead), e.connect(late)
	e.servers[lead].SetLinks([]server.Link{{Peer: uint64(late + 1), Delay: 200 * time.Millisecond}})

	asks.Must(wire.OpReconfig, &wire.ReconfigRequest{Joining: e.serverLine(late, "observer"), Config: -1})
	writes.Must(wire.OpCreate, wiretest.Create("/by-observer", "", 0))
}

// TestInvalidReconfigIsRejected checks that invalid requests fail with the same error codes as in Apache ZooKeeper.
func TestInvalidReconfigIsRejected(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startWith(t, 3, tick, allowReconfig)
	c := e.connect(0)

	absent := func(id int) string { return unreachableServerLine(t, id) }
	for name, k := range map[string]struct {
		r    wire.ReconfigRequest
		want wire.Code
	}{
		"wrong version":             {wire.ReconfigRequest{Leaving: "x", Config: 7}, wire.CodeBadVersion},
		"non-numeric leaving ID":    {wire.ReconfigRequest{Leaving: "x", Config: -1}, wire.CodeMarshallingError},
		"non-numeric joining ID":    {wire.ReconfigRequest{Joining: "server.x=a:1:2;3", Config: -1}, wire.CodeMarshallingError},
		"no address":                {wire.ReconfigRequest{Joining: "server.4", Config: -1}, wire.CodeBadArguments},
		"no election port":          {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:1;3", Config: -1}, wire.CodeBadArguments},
		"equal ports":               {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:1:1;3", Config: -1}, wire.CodeBadArguments},
		"non-numeric port":          {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:a:1;3", Config: -1}, wire.CodeBadArguments},
		"port too large":            {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:70000:1;3", Config: -1}, wire.CodeMarshallingError},
		"unknown role":              {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:1:2:voter;3", Config: -1}, wire.CodeBadArguments},
		"no client port":            {wire.ReconfigRequest{Joining: "server.4=127.0.0.1:1:2", Config: -1}, wire.CodeBadArguments},
		"duplicate address":         {wire.ReconfigRequest{Joining: "server.4=10.1.1.1:1:2;3,server.5=10.1.1.1:1:2;3", Config: -1}, wire.CodeBadArguments},
		"id too large":              {wire.ReconfigRequest{Joining: "server.255=127.0.0.1:1:2;3", Config: -1}, wire.CodeBadArguments},
		"unknown key":               {wire.ReconfigRequest{NewMembers: "servers.1=127.0.0.1:1:2;3", Config: -1}, wire.CodeBadArguments},
		"only observers":            {wire.ReconfigRequest{NewMembers: "server.1=127.0.0.1:1:2:observer;3", Config: -1}, wire.CodeMarshallingError},
		"one voter and an observer": {wire.ReconfigRequest{NewMembers: "server.2=127.0.0.1:4:5;6,server.1=127.0.0.1:1:2:observer;3", Config: -1}, wire.CodeMarshallingError},
		"single server":             {wire.ReconfigRequest{NewMembers: "server.2=127.0.0.1:4:5;6", Config: -1}, wire.CodeBadArguments},
		"too few servers left":      {wire.ReconfigRequest{Leaving: "1,2", Config: -1}, wire.CodeBadArguments},
		"unreachable servers":       {wire.ReconfigRequest{NewMembers: absent(7) + "," + absent(8) + "," + absent(9), Config: -1}, wire.CodeNewConfigNoQuorum},
	} {
		assert.Equal(t, k.want, c.Call(wire.OpReconfig, &k.r).Err, "reconfig with %s", name)
	}

	got, _ := e.config(1)
	assert.True(t, strings.HasSuffix(got, "\nversion=100000000"),
		"configuration after the rejected requests: got %q, want the suffix %q", got, "\nversion=100000000")
	c.Must(wire.OpCreate, wiretest.Create("/after", "", 0))

	off := startEnsemble(t, 3, tick)
	r := off.connect(0).Call(wire.OpReconfig, &wire.ReconfigRequest{Leaving: "1", Config: -1})
	assert.Equal(t, wire.CodeReconfigDisabled, r.Err, "reconfig while it is disabled")

	strict := startWith(t, 3, tick, func(_ int, c *server.Config) { c.Reconfig = true })
	for _, r := range []wire.ReconfigRequest{{Leaving: "1", Config: -1}, {Joining: "server.999=127.0.0.1:1:2:observer;3", Config: -1}} {
		assert.Equal(t, wire.CodeNoAuth, strict.connect(0).Call(wire.OpReconfig, &r).Err, "reconfig %+v without permission", r)
	}

	alone := startWith(t, 1, tick, allowReconfig)
	r = alone.connect(0).Call(wire.OpReconfig, &wire.ReconfigRequest{Leaving: "1", Config: -1})
	assert.Equal(t, wire.CodeUnimplemented, r.Err, "reconfig on a standalone server")
}

// TestSecondReconfigIsRejectedWhileFirstIsPending checks that a second reconfig is rejected while the first is pending,
// and that the first client keeps its session.
func TestSecondReconfigIsRejectedWhileFirstIsPending(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startWith(t, 3, tick, allowReconfig)
	c, other := e.connect(0), e.connect(1)

	members := []string{e.serverLine(0, "participant"), unreachableServerLine(t, 7), unreachableServerLine(t, 8)}
	c.Send(wire.OpReconfig, &wire.ReconfigRequest{NewMembers: strings.Join(members, ","), Config: -1})
	testwait.Until(t, "a second reconfig fails with ReconfigInProgress", func() bool {
		return other.Call(wire.OpReconfig, &wire.ReconfigRequest{Leaving: "x", Config: -1}).Err == wire.CodeReconfigInProgress
	})

	assert.Equal(t, wire.CodeNewConfigNoQuorum, c.Recv().Err, "reply to the first reconfig")
	c.Must(wire.OpCreate, wiretest.Create("/after", "", wire.FlagEphemeral))
}

func TestEnsembleGrowsFromOneServerToThree(t *testing.T) {
	t.Parallel()
	e := startWith(t, 1, tick, func(_ int, c *server.Config) {
		allowReconfig(0, c)
		c.Alone = true
	})

	c := e.connect(0)
	c.Must(wire.OpCreate, wiretest.Create("/a", "x", 0))

	a, b := e.join(), e.join()
	c.Must(wire.OpReconfig, &wire.ReconfigRequest{Joining: e.serverLine(a, "participant") + "," + e.serverLine(b, "participant"), Config: -1})

	e.stop(0)
	for _, i := range []int{a, b} {
		got, _ := wiretest.Data(t, e.connect(i).Must(wire.OpGetData, wiretest.Read("/a")))
		assert.Equal(t, "x", got, "data on the new server %d", i+1)
	}
	e.connect(a).Must(wire.OpCreate, wiretest.Create("/b", "", 0))
}
