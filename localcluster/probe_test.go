package localcluster_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// The readiness probe, AwaitCommit, creates a znode. The probe must retry if the reply is lost, because an election
// closes connections that have pending writes.
func TestClusterReadinessProbeRetriesIfReplyIsLost(t *testing.T) {
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	proxy.CutReply(wire.OpCreate)
	proxy.CutReply(wire.OpCreate2)
	assert.NoError(t, localcluster.AwaitCommit(t.Context(), []string{proxy.Addr}, func() bool { return true }))
	n := proxy.Peek()
	assert.GreaterOrEqual(t, n[wire.OpCreate]+n[wire.OpCreate2], 2,
		"number of create requests, including the one whose reply was lost")
}
