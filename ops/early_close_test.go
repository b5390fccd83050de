package ops_test

import (
	"testing"

	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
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
