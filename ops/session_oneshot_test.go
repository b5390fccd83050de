package ops_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestLastReadThatWasNotSentIsRepeated(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	ops.FailWrites(c)
	if _, _, err := c.Get(session.LastRead(session.OneShot(session.OwnedByProgram(t.Context()))), "/"); err != nil {
		t.Error(err)
	}
}

// A server may refuse a write and carry out a close behind it.
func TestSessionOutlivesItsWriteUnderAnyContext(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, clustertest.First(clustertest.Start(t, 1)))
	c := clustertest.Dial(t, p.Addr)
	if _, err := c.Create(t.Context(), "/own", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	p.Refuse(wire.OpSetData, wire.CodeThrottled)
	if _, err := c.Set(session.LastRead(session.OneShot(session.OwnedByProgram(t.Context()))), "/own", nil, ops.Any); err != nil {
		t.Error(err)
	}
}
