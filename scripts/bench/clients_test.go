package main

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestBenchmarkWarmUpEndsOnlyWhenMeasurementsStopImproving(t *testing.T) {
	costs := []float64{9, 9, 9, 9, 9, 9, 9, 9, 8, 7, 6, 5, 4, 9, 4, 4, 4, 4, 4, 4}
	for n := range 18 {
		assert.False(t, hasLevelledOff(costs[:n]), "hasLevelledOff(%v)", costs[:n])
	}
	assert.True(t, hasLevelledOff(costs), "hasLevelledOff(%v)", costs)
}

func TestOrderOfClientsAndServersRotatesBetweenBenchmarkRounds(t *testing.T) {
	var order []string
	sides := []engineSetup{{engine: "E"}, {engine: "A"}}
	for i, s := range sides {
		for _, title := range []string{"1", "2", "3"} {
			turn := func(context.Context, *sampleSet) error {
				order = append(order, s.engine+title)
				return nil
			}
			sides[i].clients = append(sides[i].clients, clientBenchmark{title: title, measure: turn})
		}
	}

	for round := range 2 {
		require.NoError(t, clientRound(t.Context(), round, sides, new(results)))
	}
	assert.Equal(t, "E1 A1 E2 A2 E3 A3 A2 E2 A3 E3 A1 E1", strings.Join(order, " "), "order of the measurements")
}

func TestBenchmarkReportShowsRangeIfMeasurementsVaryWidely(t *testing.T) {
	var r results
	for row, ratios := range map[string][]float64{"noise": {0.3, 1, 3}, "equal": {0.9, 1, 1.1}, "faster": {2, 5, 20}} {
		for _, ratio := range ratios {
			r.add(engineEmbedded, &sampleSet{samples: []sample{{row: row, value: ratio}}})
			r.add(engineApache, &sampleSet{samples: []sample{{row: row, value: 1}}})
		}
	}
	got := r.table([]string{engineEmbedded, engineApache})
	for _, row := range []string{"| noise | 1/s | 1/s | **1.0** (0.30–3.0) |", "| equal", "| faster"} {
		assert.Contains(t, got, row, "result table")
	}
}

func TestSingleWritesAreMeasuredOnTheLeaderAndEachFollower(t *testing.T) {
	// Each role deletes its znodes, or the next one would fail on this shared server.
	server := clustertest.Start(t, 1)
	nodes := []localcluster.NodeStatus{
		{Address: server, State: "follower"},
		{Address: server, State: "leader"},
		{Address: server, State: "follower"},
	}

	var f sampleSet
	require.NoError(t, measureSingleWrites(t.Context(), nodes, 0, &f))
	var rows []string
	for _, s := range f.samples {
		rows = append(rows, s.row)
		assert.Positive(t, s.value, "rate of %s", s.row)
	}
	assert.Equal(t, []string{"create on the leader", "create on follower 1", "create on follower 2"}, rows, "rows")

	nodes[2].State = "waiting"
	assert.ErrorContains(t, measureSingleWrites(t.Context(), nodes, 0, &f), "expected one leader and 2 followers")
}
