package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestLockBenchmarkReportComparesOtherLibrariesWithZooctl(t *testing.T) {
	var r results
	assert.Empty(t, r.lockTable([]string{engineEmbedded}), "lock table without results")
	f := &sampleSet{title: engineEmbedded}
	for title, ms := range map[string]float64{titleZooctlLibrary: 2, "kazoo's Lock": 5} {
		f.add(title+lockColumns[0].title, seconds, ms/1000)
	}
	r.add(engineEmbedded, f)
	got := r.lockTable([]string{engineEmbedded})
	for _, line := range []string{"| zooctl's Go library | 2.00 ms | – |", "| kazoo's Lock | 5.00 ms, × 2.5 | – |", "single server: not installed | – |"} {
		assert.Contains(t, got, line, "lock table")
	}
}

func TestLockBenchmarkReturnsPositiveMeasurements(t *testing.T) {
	testkind.Timed(t) // there are no measurements if the duration passes before the first request
	e := &ensemble{Status: localcluster.Status{Servers: strings.Split(clustertest.Start(t, 3), ",")}}
	s := &benchEnv{ensemble: e, path: "/l", consumers: 2, duration: 50 * time.Millisecond}
	got, err := s.measureZooctlLibraryLock(t.Context())
	require.NoError(t, err)
	require.Len(t, got, 3, "measurements")
	assert.Greater(t, slices.Min(got), 0.0, "smallest of the measurements %v", got)
}

func TestLockBenchmarkRecordsPIDOfChildCommand(t *testing.T) {
	h, err := startLockHolder(t.Context(), []string{"env"})
	require.NoError(t, err)
	defer h.stop()
	require.NoError(t, h.waitForChild())
	assert.Equal(t, h.pid, h.childPID, "PID of the command") // env calls exec, so the PID stays the same
	assert.NoError(t, kill(h.childPID))
}
