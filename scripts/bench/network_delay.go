package main

import (
	"context"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// simulatedRoundTrip is the simulated round-trip time to remote servers.
const simulatedRoundTrip = 30 * time.Millisecond

// withLatency puts a proxy that adds simulatedRoundTrip in front of each server, until ctx is cancelled. It takes
// and returns comma-separated addresses.
func withLatency(ctx context.Context, servers string) (string, error) {
	var delayed []string
	for addr := range strings.SplitSeq(servers, ",") {
		proxy, stop, err := delayproxy.Start(addr, simulatedRoundTrip/2)
		if err != nil {
			return "", err
		}
		context.AfterFunc(ctx, stop)
		delayed = append(delayed, proxy)
	}
	return strings.Join(delayed, ","), nil
}
