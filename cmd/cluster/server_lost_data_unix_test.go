//go:build unix

package cluster_test

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// Server 2 knows that the ensemble exists, also after a restart. Server 3 has met nobody who could tell it.
func TestMemberThatWaitsForItsDataFoundsNoSecondEnsemble(t *testing.T) {
	f := newFleet(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.want("kept", three...)
	f.stop(2, 3)
	f.wipe(2)
	f.wipe(3)
	f.start(three, 2)
	f.awaitLog(2, "waits to get it from the leader")
	f.awaitLog(1, "peer 2")
	f.stop(1, 2)
	f.start(three, 2, 3)
	clustertest.Until(t, "server 2 refuses its vote", func() bool {
		if strings.Contains(f.awaitLog(3, ""), "leader 3") {
			t.Fatal("the two emptied servers serve a tree of their own")
		}
		return strings.Contains(f.awaitLog(2, ""), "server 3, which also has no data")
	})
	f.start(three, 1)
	f.awaitLog(1, "2 of 3 voters have lost their data")
}
