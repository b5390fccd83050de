package recipes_test

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/react"
	"github.com/zooctl/zooctl/recipes/shard"
)

func TestRecipesRefuseOptionsWithoutTheirFunction(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	if err := pool.Work(ctx, c, "/pool", pool.WorkerOptions{}); !errors.Is(err, recipes.ErrBadData) {
		t.Errorf("pool.Work: %v", err)
	}
	if err := shard.Join(ctx, c, "/shards", []string{"a"}, shard.Options{}); !errors.Is(err, recipes.ErrBadData) {
		t.Errorf("shard.Join: %v", err)
	}
	if _, err := react.Run(ctx, nil, react.Options{}); err == nil {
		t.Error("react.Run has run")
	}
}

func TestCounterWithoutAFormatIsText(t *testing.T) {
	t.Parallel()
	k := counter.New(dial(t, clustertest.Start(t, 1)), "/n", "")
	for want := range int64(2) {
		if got, err := k.Add(t.Context(), 1); got != want+1 || err != nil {
			t.Errorf("%d, want %d: %v", got, want+1, err)
		}
	}
}
