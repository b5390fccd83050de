package main

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestTripCounterFollowsWatchEventsBetweenProcesses(t *testing.T) {
	server := clustertest.Start(t, 1)
	counter := newTripCounter(new(meter.Meter), 0)
	start := func() (*countedProcess, *zk.Conn) {
		p := must.Get(counter.addProcess(t.Context(), server))(t)
		t.Cleanup(func() { p.Close(0) })
		c := must.Get(connect(t.Context(), p.Addr()))(t)
		t.Cleanup(c.Close)
		return p, c
	}

	writer, writerConn := start()
	watcher, watcherConn := start()
	unrelated, unrelatedConn := start()

	_, _, created, err := watcherConn.ExistsW("/watched")
	require.NoError(t, err, "set the watch")
	counter.reset()

	for _, path := range []string{"/first", "/watched", "/last"} {
		require.NoError(t, create(writerConn, path, nil))
	}
	<-created
	must.Get(watcherConn.Sync("/"))(t)
	must.Get(unrelatedConn.Sync("/"))(t)

	assert.Equal(t, 3, writer.roundTrips(), "round trips of three sequential writes")
	assert.Equal(t, 3, watcher.roundTrips(), "round trips of a request that follows the event of the second write")
	assert.Equal(t, 1, unrelated.roundTrips(), "round trips of an unrelated request")
	assert.Equal(t, 5, counter.meter.Peek().Requests, "requests since the reset")
}

func TestReactionTableShowsRoundTripsAndTimeForEachSize(t *testing.T) {
	f := &sampleSet{title: engineEmbedded}
	for _, size := range reactionSizes() {
		row := sizedRow(reactions()[0].title, size)
		f.add(row, seconds, 0.25)
		f.add(row+tripsRowSuffix, count, float64(size))
		f.add(row+requestsRowSuffix, count, float64(10*size))
	}
	var r results
	r.add(engineEmbedded, f)

	const want = "| `queue work`: one item | **4** (250 ms) | **32** (250 ms) | **100** (250 ms) | 1,000 |\n"
	assert.Contains(t, r.reactionTable([]string{engineEmbedded}), want, "reaction table")
}

func TestFleetReactsToEveryBenchmarkEvent(t *testing.T) {
	testkind.Timed(t) // a stalled process looks like an idle one
	testkind.SkipIfShort(t)
	testkind.Linux(t, "the fleets need bash and seq")
	server := clustertest.Start(t, 1)
	zooctl := must.Get(new(options).installZooctl(t.Context(), t.TempDir()))(t)

	for i, r := range reactions() {
		t.Run(r.title, func(t *testing.T) {
			t.Parallel()
			bed := testbed{dir: filepath.Join(t.TempDir(), "fleet"), zooctl: zooctl, servers: server}
			f := &reactingFleet{size: 2, path: fmt.Sprint("/reaction", i), bed: bed}

			var got sampleSet
			require.NoError(t, f.measureReaction(t.Context(), r, &got), "measure the reaction")
			require.Len(t, got.samples, 3, "samples")
			assert.Positive(t, got.samples[0].value, "seconds until the last reaction")
		})
	}
}
