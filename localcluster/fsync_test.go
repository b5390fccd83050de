package localcluster_test

import (
	"context"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// A clusterStarter starts a cluster that is removed when the test finishes.
type clusterStarter func(*testing.T, context.Context, localcluster.Spec) (*localcluster.Cluster, localcluster.Status)

func startTemporary(t *testing.T, ctx context.Context, spec localcluster.Spec) (*localcluster.Cluster, localcluster.Status) {
	t.Helper()
	c, status, err := localcluster.Temporary(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(ctx, false); err != nil {
			t.Error(err)
		}
	})
	return c, status
}

func TestTemporaryClusterSyncsOnlyOnRequest(t *testing.T) {
	for _, engine := range engines() {
		for _, tc := range []struct {
			name        string
			start       clusterStarter
			fsync, want bool
		}{
			{"temporary", startTemporary, false, false},
			{"temporary with Fsync", startTemporary, true, true},
			{"persistent", up, false, true},
		} {
			t.Run(engine+"/"+tc.name, func(t *testing.T) {
				ctx := fresh(t)
				_, status := tc.start(t, ctx, localcluster.Spec{Size: 1, Engine: engine, Fsync: tc.fsync})
				if _, err := dial(t, ctx, status.Servers...).Create(ctx, "/a", nil, ops.CreateOptions{}); err != nil {
					t.Fatal(err)
				}
				_, count, found := strings.Cut(sendFourLetterWord(t, status.Servers[0], "mntr"), "zk_cnt_fsynctime\t")
				count, _, _ = strings.Cut(count, "\n")
				if synced := count != "0"; !found || synced != tc.want {
					t.Errorf("the fsync count is %q; want fsync: %v", count, tc.want)
				}
			})
		}
	}
}

func TestKillingServersWithoutFsyncLosesNoWrite(t *testing.T) {
	testkind.SlowOnApache(t)
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) { killAllUnderWrites(t, startTemporary, engine, 300, "") })
	}
}
