package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// leader waits until a server other than the excluded ones is the leader, and returns its index.
func (e *ensemble) leader(excluded ...int) int {
	e.t.Helper()
	leader := -1
	testwait.Until(e.t, "a leader is elected", func() bool {
		for i, s := range e.servers {
			if s == nil || slices.Contains(excluded, i) {
				continue
			}
			if got, _ := wiretest.Word(e.clients[i], "srvr"); strings.Contains(got, "Mode: leader") {
				leader = i
				return true
			}
		}
		return false
	})
	return leader
}

// connect opens a session on server i, waiting until the server is ready.
func (e *ensemble) connect(i int) *wiretest.Client {
	e.t.Helper()
	return wiretest.Connect(e.t, e.clients[i], sessionMillis)
}

// isolate drops all traffic between server i and its peers.
func (e *ensemble) isolate(i int) {
	var cut []server.Link
	for k := range e.servers {
		if k != i {
			cut = append(cut, server.Link{Peer: uint64(k + 1), Mute: true, Deaf: true})
		}
	}
	e.servers[i].SetLinks(cut)
}

// A client that opens or resumes a session during an election must not have to reconnect. The test makes several
// attempts, because the server may disconnect clients if an election is slow.
func TestClientCanConnectDuringLeaderElection(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startEnsemble(t, 3, 10*tick)
	e.connect(0).Must(wire.OpCreate, wiretest.Create("/n", "", 0))

	for range 5 {
		lead := e.leader()
		old, other := e.connect(lead), (lead+1)%3
		if mode, _ := wiretest.Word(e.clients[lead], "srvr"); !strings.Contains(mode, "Mode: leader") {
			continue // the leader has changed in the meantime
		}

		e.isolate(lead)
		var cs [2]*wiretest.Client
		var errs [2]error
		for i, req := range []wire.ConnectRequest{{Timeout: sessionMillis}, {Timeout: sessionMillis, SessionID: old.Resp.SessionID, Password: old.Resp.Password}} {
			if cs[i], errs[i] = wiretest.Dial(t, e.clients[other]); errs[i] == nil {
				errs[i] = cs[i].Hello(req)
			}
		}
		e.servers[lead].SetLinks(nil)

		if errs[0] != nil || errs[1] != nil {
			t.Logf("the handshakes failed: %v, %v", errs[0], errs[1])
			continue
		}

		for _, c := range cs {
			c.Must(wire.OpCreate, wiretest.Create("/n/e", "", wire.FlagEphemeral|wire.FlagSequential))
		}
		got, _ := wiretest.Word(e.clients[other], "dump")
		assert.Equal(t, 2, strings.Count(got, "/n/e"), "number of ephemeral znodes in the dump %s", got)
		return
	}

	t.Error("no handshake survived any of five elections")
}

// A leader that is cut off from its peers must disconnect its clients and reject new ones. The other servers must keep
// serving and must lose no acknowledged write.
func TestIsolatedLeaderDisconnectsItsClients(t *testing.T) {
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

		e.isolate(lead)
		old.Send(wire.OpCreate, wiretest.Create("/lost", "", 0)) // this write cannot reach a quorum
		old.Closed()

		next := e.leader(lead)
		e.connect(next).Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/n/%d", acked), "", 0))
		acked++

		got, err := wiretest.Word(e.clients[lead], "srvr")
		require.NoError(t, err, "srvr response of the isolated server")
		assert.Equal(t, "This ZooKeeper instance is not currently serving requests\n", got, "srvr response of the isolated server")
		c := must.Get(wiretest.Dial(t, e.clients[lead]))(t)
		assert.Error(t, c.Hello(wire.ConnectRequest{Timeout: sessionMillis}), "open a session on the isolated server")

		e.servers[lead].SetLinks(nil)
		for i := range e.servers {
			c := e.connect(i)
			for k := range acked {
				c.Must(wire.OpExists, wiretest.Read(fmt.Sprintf("/n/%d", k)))
			}
			assert.Equal(t, wire.CodeNoNode, c.Call(wire.OpExists, wiretest.Read("/lost")).Err,
				"exists on the znode that only the isolated leader received")
		}
	}
}
