package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestBenchmarkReportShowsSlowdownFromSmallToLargeTree(t *testing.T) {
	var r results
	for _, f := range []struct {
		engine    string
		few, many float64
	}{{engineEmbedded, 0.001, 0.0012}, {engineApache, 0.002, 0.006}} {
		fs := &sampleSet{title: f.engine}
		fs.add("set"+rowSuffix("znodes", 10_000), seconds, f.few)
		fs.add("set"+rowSuffix("znodes", 1_000_000), seconds, f.many)
		r.add(f.engine, fs)
	}

	text := r.scaleTable([]string{engineEmbedded, engineApache})
	assert.Contains(t, text, "| set | 1,000,000 znodes | 1.00 ms | 1.20 ms | 1.2 | 2.00 ms | 6.00 ms | 3.0 | 0.20 |", "scale table")
	assert.Equal(t, 1, strings.Count(text, "| set |"), "rows for set in:\n%s", text)
	assert.Empty(t, new(results).scaleTable([]string{engineEmbedded}), "scale table without results")
}

func TestBenchmarkSessionsReceiveExpectedNumberOfWatchEvents(t *testing.T) {
	server := clustertest.Start(t, 1)
	conn, err := connect(t.Context(), server)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, create(conn, "/w", nil))

	c := newSessionPool([]string{server}, "/w")
	defer c.close()

	for _, n := range []int{3, 20} {
		require.NoError(t, c.grow(t.Context(), n))
		require.NoError(t, c.setWatches(t.Context()))
		events, before := c.expectedEvents(), c.events
		assert.Equal(t, 2*n, events-before, "expected events for %d sessions", n)

		require.NoError(t, create(conn, "/w/"+string(rune('a'+n)), nil))
		must.Get(conn.Set("/w", nil, -1))(t)
		assert.NoError(t, c.waitForEvents(t.Context(), events))
	}
}

func TestBenchmarkSetupCreatesTheRequestedNumberOfZnodes(t *testing.T) {
	server := clustertest.Start(t, 1)
	conn, err := connect(t.Context(), server)
	require.NoError(t, err)
	defer conn.Close()

	l := &treeLoader{rawSession: rawSession{addr: server, replyTimeout: testwait.Timeout}}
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
