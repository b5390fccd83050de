package ops_test

import (
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestLastWriteThatWasNotSentKeepsItsSession(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	if _, err := c.Create(t.Context(), "/own", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	ops.FailWrites(c)
	last := session.LastWrite(session.Disposable(session.OwnedByProgram(t.Context())))
	if err := c.Delete(last, "/own", ops.Any); err != nil {
		t.Error(err)
	}
}

// A member of a barrier waits like this if its opening was lost, and another member has left meanwhile.
func TestWatchNoticesTheEndOfASessionThatOutlivedItsClose(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	p := wiretest.NewProxy(t, server)
	c := clustertest.Dial(t, p.Addr)
	if _, err := c.Create(t.Context(), "/own", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	p.CutRequest(wire.OpSetData)
	last := session.LastWrite(session.Disposable(session.OwnedByProgram(t.Context())))
	if _, err := c.Set(last, "/own", nil, ops.Any); !errors.Is(err, ops.ErrOutcomeUnknown) {
		t.Fatalf("the lost write: %v", err)
	}
	_, _, deleted, err := c.GetW(t.Context(), "/own")
	if err != nil {
		t.Fatal(err)
	}
	handle := c.SessionHandle()
	handle.Servers = []string{server}
	p.Close()
	p.Sever()
	if err := handle.End(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.Open()
	select {
	case <-deleted:
	case <-time.After(clustertest.Patience):
		t.Error("the znode is gone with its session, and the watch has no event")
	}
}
