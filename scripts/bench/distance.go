package main

import (
	"context"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/delayproxy"
)

// farRoundTrip is the round trip to distant servers.
const farRoundTrip = 30 * time.Millisecond

// distant returns addresses at which servers are a farRoundTrip away, until ctx ends. Lists have commas.
func distant(ctx context.Context, servers string) (string, error) {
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
