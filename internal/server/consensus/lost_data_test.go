package consensus

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRestartedNodeStillRejectsPeerThatLostItsData(t *testing.T) {
	t.Parallel()
	const oldData, newData = 7, 9
	dir := t.TempDir()
	n, _ := stoppedNode(t, dir)
	peer := n.members.Load().member(2)
	require.NoError(t, n.knownPeers.record(peer, oldData))

	n, _ = stoppedNode(t, dir)
	assert.ErrorIs(t, n.knownPeers.record(peer, newData), ErrLostData, "meet the peer with other data")
	assert.NoError(t, n.knownPeers.record(peer, oldData), "meet the peer with the same data")
}

func TestNodeThatLostItsDataIsNoMemberAfterRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, _ := stoppedNode(t, dir)
	require.Len(t, n.Members(), 3, "members after the first start")

	n.markRejoining()
	require.NoError(t, Discard(dir, ""))

	n, _ = stoppedNode(t, dir)
	assert.Empty(t, n.Members(), "members before the node has rejoined")
}
