package watch_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// TestWatchOfAReplacedEnsemble has the ensemble replaced by another one, which has seen fewer transactions:
// the watch does not wait for ever until it has caught up.
func TestWatchOfAReplacedEnsemble(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	var servers [2]string
	var seen [2]int64
	var clusters [2]*localcluster.Cluster
	for i := range servers {
		clusters[i], servers[i] = clustertest.Cluster(t, 1)
		c := dial(t, servers[i])
		check[string](t)(c.Create(t.Context(), "/app", []byte{byte('a' + i)}, ops.CreateOptions{}))
		seen[i] = c.Seen()
	}
	old, anew := 0, 1
	if seen[0] < seen[1] {
		old, anew = 1, 0
	}
	c := dial(t, servers[old])
	for c.Seen() <= seen[anew]+10 {
		check[ops.Stat](t)(c.Set(t.Context(), "/app", []byte("old"), ops.Any))
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	there := servers[old]
	w, err := watch.Open(ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(there, ","), SessionTimeout: 30 * time.Second, ConnectTimeout: time.Second, Seen: seen})
	}, watch.Options{Paths: []string{"/app"}, Values: true, OnMessage: func(s string) { t.Log(s) }})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	there = servers[anew]
	check[localcluster.Status](t)(clusters[old].Kill(ctx, []string{"all"}))
	for {
		events, err := w.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			t.Log(told(e))
			if e.Kind == watch.Created && string(e.Data) == string(rune(0x61+anew)) {
				return
			}
		}
	}
}
