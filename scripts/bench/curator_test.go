package main

import (
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestCuratorTableShowsSpeedRatioAndCounts(t *testing.T) {
	w := recipeWorkload{title: "push", workers: 100, sessions: 1}
	var r results
	for title, values := range map[string][3]float64{"zooctl": {30, 0.02, 3}, "Curator": {20, 1.5, 1200}} {
		f := &sampleSet{title: title}
		f.add(w.row(), perSecond, values[0])
		f.add(w.row()+tripsRowSuffix, count, values[1])
		f.add(w.row()+requestsRowSuffix, count, values[2])
		r.add(title, f)
	}

	assert.Contains(t, r.curatorTable([]recipeWorkload{w}), "| push | 100 | 1 | 1.5 | 0.020 | 1.5 | 3 | 1,200 |\n", "Curator table")
}

// TestBothRecipeProgramsRunEveryWorkload also checks that the Java program compiles without warnings.
func TestBothRecipeProgramsRunEveryWorkload(t *testing.T) {
	testkind.ApacheJars(t, "that run also has Java and Curator")
	server := clustertest.Start(t, 1)
	t.Chdir("../..")

	workloads := slices.CompactFunc(recipeWorkloads(), func(a, b recipeWorkload) bool { return a.name == b.name })
	for i, w := range workloads {
		workloads[i] = recipeWorkload{title: w.title, name: w.name, workers: 2, sessions: 2, operations: 2, runs: 1}
	}

	var r results
	err := withJavaClient(t.Context(), new(options), nil, curatorSource, func(e benchEnv) error {
		programs, err := e.recipePrograms(t.Context())
		require.NoError(t, err, "build the Go program")
		return r.compareRecipes(t.Context(), server, programs, workloads, 1, io.Discard)
	})
	require.NoError(t, err, "run the workloads")

	for _, title := range []string{"zooctl", "Curator"} {
		for _, w := range workloads {
			assert.Positive(t, median(valuesOf(r.values[title][w.row()+tripsRowSuffix])), "round trips of %s for %s", title, w.name)
		}
	}
}
