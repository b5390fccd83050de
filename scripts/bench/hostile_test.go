package main

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestServerAcceptsWritesWhileAnotherClientMisbehaves(t *testing.T) {
	testkind.Slow(t)
	server := clustertest.Start(t, 1)
	c, err := connect(t.Context(), server)
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, errors.Join(create(c, "/hostile", nil), create(c, "/hostile/big", make([]byte, largeValueBytes)), create(c, "/calm", nil)))

	for _, a := range attacks(1)[1:] {
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			r := &rawSession{addr: server}
			_ = a.run(ctx, r) // the server is expected to drop this client
			r.disconnect()
		}()

		for range 50 {
			_, err := c.Set("/calm", nil, -1)
			require.NoError(t, err, "write during %q", a.description)
		}

		stop()
		<-ended
	}
}

func TestBenchmarkReportShowsServerLatencyAndMemoryWhileClientMisbehaves(t *testing.T) {
	var r results
	f := &sampleSet{title: "E"}
	f.add("wait | random bytes", seconds, 0.001, 2*time.Millisecond, 30*time.Millisecond)
	f.add("memory | random bytes", memoryUse, 5<<20)
	r.add(engineEmbedded, f)
	assert.Contains(t, r.hostileTable([]string{engineEmbedded}), "| random bytes | 1.00 ms, 2.00 ms, 30.0 ms | 5 MiB |", "hostile client table")
}
