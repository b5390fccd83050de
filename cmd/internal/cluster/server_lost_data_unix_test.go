//go:build unix

package cluster_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// Servers 2 and 3 lose their data, and only server 2 learns from server 1 that the ensemble already exists.
// Server 2 must remember this across a restart, and must not form a new, empty ensemble with server 3.
func TestWipedServersDoNotFormSecondEnsemble(t *testing.T) {
	f := newServerGroup(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.requireZnode("kept", three...)

	f.stop(2, 3)
	f.wipe(2)
	f.wipe(3)
	f.start(three, 2)
	f.awaitLog(2, "waits to get it from the leader")
	f.awaitLog(1, "peer 2")
	f.stop(1, 2)

	f.start(three, 2, 3)
	testwait.Until(t, "server 2 refuses its vote", func() bool {
		require.NotContains(t, f.awaitLog(3, ""), "leader 3", "the two empty servers must not elect a leader")
		return strings.Contains(f.awaitLog(2, ""), "server 3, which also has no data")
	})

	f.start(three, 1)
	f.awaitLog(1, "2 of 3 voters have lost their data")
}
