package server_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TestEphemeralOwnerIsPreservedWithServerIDsAbove127 uses server IDs up to 254. IDs above 127 produce negative session
// IDs, whose ephemeral znodes must not be mistaken for container or TTL znodes, even after a restart.
func TestEphemeralOwnerIsPreservedWithServerIDsAbove127(t *testing.T) {
	t.Parallel()
	for _, id := range []uint64{127, 128, server.MaxID} {
		e := startWith(t, 1, tick, func(_ int, cfg *server.Config) { cfg.ID, cfg.Peers = id, []server.Peer{{ID: id}} })
		c := wiretest.Connect(t, e.clients[0], sessionMillis)
		assert.Equal(t, id, uint64(c.Resp.SessionID)>>56, "top byte of the session ID")

		c.Must(wire.OpCreate, wiretest.Create("/e", "", 1))
		c.Must(wire.OpCreateContainer, wiretest.Create("/c", "", wire.FlagContainer))
		c.Must(wire.OpCreate, wiretest.Create("/c/child", "", 0))
		ttl := *wiretest.Create("/t", "", wire.FlagTTL)
		c.Must(wire.OpCreateTTL, &wire.CreateTTLRequest{CreateRequest: ttl, TTL: 1 << 39})
		got := c.Call(wire.OpCreate, wiretest.Create("/e/child", "", 0)).Err
		assert.Equal(t, wire.CodeNoChildrenForEphemerals, got, "create a child of an ephemeral znode on server %d", id)

		e.stop(0)
		e.restart(0)
		again := wiretest.Connect(t, e.clients[0], sessionMillis)
		for path, want := range map[string]int64{"/e": c.Resp.SessionID, "/c": 0, "/t": 0} {
			if _, stat := wiretest.Data(t, again.Must(wire.OpGetData, wiretest.Read(path))); stat.EphemeralOwner != want {
				t.Errorf("server %d: %s has the owner 0x%x, want 0x%x", id, path, uint64(stat.EphemeralOwner), uint64(want))
			}
		}
	}
}
