package localcluster_test

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// An election closes the connections that have a write under way.
func TestReadinessCheckSurvivesALostReply(t *testing.T) {
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	proxy.CutReply(wire.OpCreate)
	proxy.CutReply(wire.OpCreate2)
	if err := localcluster.AwaitCommit(t.Context(), []string{proxy.Addr}, func() bool { return true }); err != nil {
		t.Error(err)
	}
	if n := proxy.Peek(); n[wire.OpCreate]+n[wire.OpCreate2] < 2 {
		t.Errorf("no reply was lost: %v", n)
	}
}
