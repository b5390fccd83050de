package localcluster_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
)

// conformanceCluster is a three-server cluster that is expected to behave like Apache ZooKeeper 3.8.0.
type conformanceCluster struct {
	engine  string
	servers []string
	cluster *localcluster.Cluster
	ctx     context.Context
}

// connect opens a session on server i. The connection is closed when the test finishes.
func (cc *conformanceCluster) connect(t *testing.T, i int) *wiretest.Client {
	t.Helper()
	return wiretest.Connect(t, cc.servers[i], sessionMillis)
}

// createRoot creates a unique parent znode for one test and returns its path.
func (cc *conformanceCluster) createRoot(t *testing.T, c *wiretest.Client) string {
	t.Helper()
	path := fmt.Sprintf("/c%x", c.Resp.SessionID)
	c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
	return path
}

// logServersIfFailed shows the servers' logs after a failure, so that an election can be told from a wrong reply.
func logServersIfFailed(t *testing.T, cluster *localcluster.Cluster) {
	if !t.Failed() {
		return
	}
	for line, err := range cluster.Logs(t.Context(), []int{1, 2, 3}, false) {
		t.Log(line, err)
	}
}

func TestServerRepliesMatchApacheZooKeeper(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			ctx := useTempStateDir(t)
			tolerateStalls(t)
			cluster, st := startCluster(t, ctx, localcluster.Spec{Name: "conform", Size: 3, Engine: engine})
			defer logServersIfFailed(t, cluster)
			s := &conformanceCluster{engine: engine, servers: st.Servers, cluster: cluster, ctx: ctx}

			// The stat subtest runs first because it expects consecutive zxids. The other subtests leave sessions to
			// expire, and each expiry consumes a zxid.
			t.Run("stat", func(t *testing.T) { conformStat(t, s) })

			for name, test := range map[string]func(*testing.T, *conformanceCluster){
				"handshake":           conformConnect,
				"rejected handshake":  conformRejectedHandshake,
				"resume session":      conformResumeSession,
				"close session":       conformClose,
				"session expiry":      conformExpiry,
				"reply order":         conformOrder,
				"read your writes":    conformReadYourWrites,
				"error codes":         conformCodes,
				"sequential names":    conformSequence,
				"null data":           conformNull,
				"sync":                conformSync,
				"multi":               conformMulti,
				"watches":             conformWatches,
				"event before reply":  conformEventFirst,
				"setWatches":          conformSetWatches,
				"order of children":   conformChildrenOrder,
				"four-letter words":   conformFourLetterWords,
				"malformed input":     conformMalformedInput,
				"frame limit":         conformFrameLimit,
				"memory use":          conformMemory,
				"config znode":        conformConfig,
				"four-letter formats": conformFourLetterFormats,
				"cons command":        conformConsCommand,
				"dump command":        conformDumpCommand,
				"mntr command":        conformMntrCommand,
			} {
				t.Run(name, func(t *testing.T) { test(t, s) })
			}

			t.Run("quorum", func(t *testing.T) { conformQuorum(t, s) }) // runs last, because it stops servers
		})
	}
}
