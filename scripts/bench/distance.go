package main

import (
	"context"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// farRoundTrip is the simulated round-trip time to remote servers.
const farRoundTrip = 30 * time.Millisecond

// withLatency puts a proxy that adds farRoundTrip in front of each server, until ctx is cancelled. It takes
// and returns comma-separated addresses.
func withLatency(ctx context.Context, servers string) (string, error) {
	var far []string
	for addr := range strings.SplitSeq(servers, ",") {
		proxy, stop, err := delayproxy.Start(addr, farRoundTrip/2)
		if err != nil {
			return "", err
		}
		context.AfterFunc(ctx, stop)
		far = append(far, proxy)
	}
	return strings.Join(far, ","), nil
}
