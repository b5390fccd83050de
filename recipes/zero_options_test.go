package recipes_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/recipes/react"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/shard"
)

func TestRecipesThatRequireACallbackReturnErrorIfItIsNil(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	assert.ErrorIs(t, pool.Work(ctx, c, "/pool", pool.WorkerOptions{}), recipes.ErrBadData, "pool.Work without Do")
	assert.ErrorIs(t, shard.Join(ctx, c, "/shards", []string{"a"}, shard.Options{}), recipes.ErrBadData, "shard.Join without Do")
	_, err := react.Run(ctx, nil, react.Options{})
	assert.Error(t, err, "react.Run without Command")
}

func TestCounterFormatDefaultsToText(t *testing.T) {
	t.Parallel()
	k := counter.New(dial(t, clustertest.Start(t, 1)), "/n", "")
	for want := range int64(2) {
		got, err := k.Add(t.Context(), 1)
		assert.Equal(t, want+1, got, "Add")
		assert.NoError(t, err, "Add")
	}
}
