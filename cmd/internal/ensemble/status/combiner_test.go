package status_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
)

// createMixedRecipes creates n recipes below /r, whose kinds need different reads, and different numbers of them.
func createMixedRecipes(t *testing.T, c *ops.Conn, n int) {
	layouts := []string{
		"taken entries/entry-100-#0 entries/entry-100-#1",
		"~taken/entry-100-#0 entries/entry-100-#0 dead/letter-#0 ~workers/w",
		"entries/entry-100-#0 !taken",
		"~lock-#0=holder%d ~lock-#1",
		"tasks/t waiting/t given workers leader done dead",
	}

	for i := range n {
		layout := layouts[i%len(layouts)]
		createZnodes(t, c, fmt.Sprint("/r/", i), strings.ReplaceAll(layout, "%d", fmt.Sprint(i)))
	}
}

func TestRecipesThatAreReadTogetherKeepTheirOwnState(t *testing.T) {
	t.Parallel()
	const recipes = 40
	c := connect(t)
	createMixedRecipes(t, c, recipes)

	report := collect(t, c, "/r", 0)
	require.Len(t, report.Jobs, recipes, "recipes found by Collect")
	for _, together := range report.Jobs {
		alone := collect(t, c, together.Path, 0).Jobs
		assert.Equal(t, alone, []status.Recipe{together}, "state of %s", together.Path)
	}
}

func TestFailedCombinedReadFailsTheReport(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createMixedRecipes(t, c, 40)

	readsValue := func(op wire.MultiOp) bool { return op.Op == wire.OpGetData }
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData || slices.ContainsFunc(r.Ops, readsValue) {
			return faultproxy.Fate{Code: wire.CodeSessionExpired}
		}
		return faultproxy.Fate{}
	}})

	_, err := status.Collect(t.Context(), testzk.Dial(t, proxy.Addr), "/r", 0)
	assert.ErrorIs(t, err, ops.ErrSessionExpired, "Collect")
}

func TestQueueAgeComesFromTheNextItemIfTheFirstIsTakenMeanwhile(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/q", "taken entries/entry-100-#0 entries/entry-100-#1")
	second := must.Get(c.Stat(t.Context(), "/q/entries/entry-100-0000000001"))(t)

	var deleted atomic.Bool
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Path == "/q/entries/entry-100-0000000000" && !deleted.Swap(true) {
			assert.NoError(t, c.Delete(t.Context(), r.Path, ops.Any), "deleting the first item")
		}
		return faultproxy.Fate{}
	}})

	oldest, _ := collect(t, testzk.Dial(t, proxy.Addr), "/q", 0).Jobs[0].Oldest.Get()
	assert.True(t, deleted.Load(), "the first item was read")
	assert.Equal(t, second.Created().UTC(), oldest, "start of the longest wait")
}
