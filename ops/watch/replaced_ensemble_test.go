package watch_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// The replacement ensemble has a lower zxid than the original. The watcher must not wait forever for the replacement
// to reach the old zxid.
func TestWatchRecoversWhenEnsembleIsReplaced(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	var servers [2]string
	var seen [2]int64
	var clusters [2]*localcluster.Cluster
	for i := range servers {
		clusters[i], servers[i] = clustertest.Cluster(t, 1)
		c := dial(t, servers[i])
		must.Get(c.Create(t.Context(), "/app", []byte{byte('a' + i)}, ops.CreateOptions{}))(t)
		seen[i] = c.Seen()
	}

	old, replacement := 0, 1
	if seen[0] < seen[1] {
		old, replacement = 1, 0
	}
	c := dial(t, servers[old])
	for c.Seen() <= seen[replacement]+10 {
		must.Get(c.Set(t.Context(), "/app", []byte("old"), ops.Any))(t)
	}

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	current := servers[old]
	w, err := watch.Open(ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		// A short ConnectTimeout makes Dial give up quickly on the dead ensemble, and on a server that is behind the last
		// seen zxid.
		cfg := ops.Config{Servers: strings.Split(current, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: time.Second, Seen: seen}
		if seen == 0 {
			cfg.StartTimeout = testwait.Timeout
		}
		return ops.Dial(ctx, cfg)
	}, watch.Options{Paths: []string{"/app"}, Values: true, OnMessage: func(s string) { t.Log(s) }})
	require.NoError(t, err)
	defer w.Close()

	current = servers[replacement]
	must.Get(clusters[old].Kill(ctx, []string{"all"}))(t)

	for {
		events, err := w.Next(ctx)
		require.NoError(t, err)
		for _, e := range events {
			t.Log(describe(e))
			if e.Kind == watch.Created && string(e.Data) == string(rune(0x61+replacement)) {
				return
			}
		}
	}
}
