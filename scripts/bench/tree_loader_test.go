package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestBenchmarkSetupCreatesTheRequestedNumberOfZnodes(t *testing.T) {
	server := clustertest.Start(t, 1)
	conn, err := connect(t.Context(), server)
	require.NoError(t, err)
	defer conn.Close()

	l := &treeLoader{addr: server, replyTimeout: testwait.Timeout}
	require.NoError(t, l.connect(t.Context()))
	defer l.disconnect()
	for _, dir := range []string{"/flat", "/deep"} {
		require.NoError(t, create(conn, dir, nil))
	}

	for _, n := range []int{250, 900} {
		require.NoError(t, l.fill(t.Context(), "/flat", n, 0))
		names, _, err := conn.Children("/flat")
		require.NoError(t, err)
		assert.Equal(t, n, len(names), "number of children of /flat")
	}

	require.NoError(t, l.fill(t.Context(), "/deep", 2500, 1000))
	names, _, err := conn.Children("/deep")
	require.NoError(t, err)
	assert.Len(t, names, 3, "children of /deep")
}
