package localcluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// TestClustersNeverSharePorts checks that a port stays reserved for its cluster even while no server listens on it.
func TestClustersNeverSharePorts(t *testing.T) {
	had := make(map[int]bool)
	for range 100 {
		b := must.Get(reserveBlock())(t)
		defer b.reservation.Close()
		all := must.Get(b.listen(loopback, 3*3))(t)
		closeAll(all)
		for _, port := range portsOf(all) {
			require.False(t, had[port], "port %d was assigned to two clusters", port)
			had[port] = true
		}
	}
}
