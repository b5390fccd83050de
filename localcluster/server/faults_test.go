package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// leader waits until a server that is not in without leads, and returns its index.
func (e *ensemble) leader(without ...int) int {
	e.t.Helper()
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(2 * time.Millisecond) {
		for i, s := range e.servers {
			if s == nil || slices.Contains(without, i) {
				continue
			}
			if got, _ := wiretest.Word(e.clients[i], "srvr"); strings.Contains(got, "Mode: leader") {
				return i
			}
		}
	}
	e.t.Fatal("no leader")
	return 0
}

// connect opens a session on server i as soon as it takes one.
func (e *ensemble) connect(i int) *wiretest.Client {
	e.t.Helper()
	return wiretest.Connect(e.t, e.clients[i], lives)
}

// alone cuts all links of a server.
func (e *ensemble) alone(i int) {
	var cut []server.Link
	for k := range e.servers {
		if k != i {
			cut = append(cut, server.Link{Peer: uint64(k + 1), Mute: true, Deaf: true})
		}
	}
	e.servers[i].SetLinks(cut)
}

// TestSessionOutlivesElection: a client that asks for a session during an election gets exactly one, on the same
// connection. If the election takes too long, the connection ends and the client can try again.
func TestSessionOutlivesElection(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startEnsemble(t, 3, 10*tick)
	e.connect(0).Must(wire.OpCreate, wiretest.Create("/n", "", 0))
	for range 5 {
		lead := e.leader()
		old, other := e.connect(lead), (lead+1)%3
		if mode, _ := wiretest.Word(e.clients[lead], "srvr"); !strings.Contains(mode, "Mode: leader") {
			continue // it was one of the past
		}
		e.alone(lead)
		var cs [2]*wiretest.Client
		var errs [2]error
		for i, req := range []wire.ConnectRequest{{Timeout: 20_000}, {Timeout: 20_000, SessionID: old.Resp.SessionID, Password: old.Resp.Password}} {
			if cs[i], errs[i] = wiretest.Dial(t, e.clients[other]); errs[i] == nil {
				errs[i] = cs[i].Hello(req)
			}
		}
		e.servers[lead].SetLinks(nil)
		if errs[0] != nil || errs[1] != nil {
			t.Logf("sent away: %v, %v", errs[0], errs[1])
			continue
		}
		for _, c := range cs {
			c.Must(wire.OpCreate, wiretest.Create("/n/e", "", wire.FlagEphemeral|wire.FlagSequential))
		}
		if got, _ := wiretest.Word(e.clients[other], "dump"); strings.Count(got, "/n/e") != 2 {
			t.Errorf("the sessions: %s", got)
		}
		return
	}
	t.Error("the clients were sent away each time")
}

// TestIsolatedServer: a leader behind a partition disconnects its clients and accepts no new ones. The majority
// goes on, and no acknowledged write is lost.
func TestIsolatedServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	e.connect(0).Must(wire.OpCreate, wiretest.Create("/n", "", 0))
	acked := 0
	for range 3 {
		lead := e.leader()
		old := e.connect(lead)
		old.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/n/%d", acked), "", 0))
		acked++
		e.alone(lead)
		old.Send(wire.OpCreate, wiretest.Create("/lost", "", 0)) // it cannot be acknowledged
		old.Closed()
		next := e.leader(lead)
		e.connect(next).Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/n/%d", acked), "", 0))
		acked++
		if got, err := wiretest.Word(e.clients[lead], "srvr"); err != nil || got != "This ZooKeeper instance is not currently serving requests\n" {
			t.Errorf("the isolated server says %q, %v", got, err)
		}
		c, err := wiretest.Dial(t, e.clients[lead])
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Hello(wire.ConnectRequest{Timeout: lives}); err == nil {
			t.Errorf("the isolated server gave session 0x%x", c.Resp.SessionID)
		}
		e.servers[lead].SetLinks(nil)
		for i := range e.servers {
			c := e.connect(i)
			for k := range acked {
				c.Must(wire.OpExists, wiretest.Read(fmt.Sprintf("/n/%d", k)))
			}
			if r := c.Call(wire.OpExists, wiretest.Read("/lost")); r.Err != wire.CodeNoNode {
				t.Errorf("a write that only the isolated leader had: %v", r.Err)
			}
		}
	}
}
