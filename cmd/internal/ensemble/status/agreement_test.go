package status_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/recipes"
)

func TestStatusAndListingAgreeOnPermitHolders(t *testing.T) {
	t.Parallel()
	c := connect(t)

	// One session creates all znodes, like the goroutines of a program.
	for i, test := range []struct{ name, znodes, want string }{
		{"first waiter", "s=1 ~s/leases/a-lease-#0=a ~s/locks/b-lock-#0=b ~s/leases/b-lease-#1=b", "a"},
		{"no stored limit", "~s/leases/a-lease-#0=a ~s/locks/b-lock-#0=b ~s/leases/b-lease-#1=b", "a"},
		{"first waiter has just got a permit", "s=2 ~s/leases/a-lease-#0=a ~s/locks/b-lock-#0=b ~s/leases/b-lease-#1=b", "a b"},
		{"first waiter is alone", "~s/locks/a-lock-#0=a ~s/leases/a-lease-#0=a", "a"},
		{"lowered limit", "s=1 ~s/leases/a-lease-#0=a ~s/leases/b-lease-#1=b ~s/locks/c-lock-#0=c ~s/leases/c-lease-#2=c", "a b"},
		{"waiter without a permit znode", "s=1 ~s/leases/a-lease-#0=a ~s/leases/b-lease-#1=b ~s/locks/c-lock-#0=c", "a b"},
		{"persistent permits", "s=1 s/leases/a-lease-#0=a s/leases/b-lease-#1=b", "a b"},
	} {
		root := fmt.Sprint("/", i)
		createZnodes(t, c, root, test.znodes)

		_, holders, _, err := recipes.Permits(t.Context(), c, root+"/s")
		require.NoError(t, err, "%s: Permits", test.name)
		var names []string
		for _, h := range holders {
			names = append(names, h.Who)
		}
		assert.Equal(t, test.want, strings.Join(names, " "), "%s: holders in the listing", test.name)

		summary := summarize(t, root, collect(t, c, root, 0).Jobs)
		assert.Contains(t, summary, "holders:["+test.want+"]", "%s: status", test.name)
	}
}

func TestStatusFollowsTheRulesOfTheRecipes(t *testing.T) {
	t.Parallel()
	c := connect(t)

	for i, test := range []struct{ name, znodes, want string }{
		{"the last sequence number of a lock", "~l/a-lock-2147483647=a", "l lock unknown"},
		{"the number before it", "~l/a-lock-2147483646=a", "l lock held"},
		{"a claim on an item that is not due", "q/queue-|3FFFFFFFFFF|#1 ~q-zooctl/taken/queue-|3FFFFFFFFFF|#1", "running:0 delayed:1"},
		{"a claim on an item that is due", "q/queue-|10000000000|#1 ~q-zooctl/taken/queue-|10000000000|#1", "running:1 delayed:0"},
		{"the last sequence number of a barrier", "m=3␣0 ~m/U1-#1=a ~m/U2-2147483647=b", "m barrier waiting members:[a] waiters:1"},
		{"a shard key without a lock znode", `~s/members/a={"keys":"k"} ~s/key-1/a-lock-#0 s/key-2/qn-#0`, "s shards active members:[a] keys:1"},
	} {
		root := fmt.Sprint("/", i)
		createZnodes(t, c, root, test.znodes)
		assert.Contains(t, summarize(t, root, collect(t, c, root, 0).Jobs), test.want, test.name)
	}
}

func TestStatusCountsTheProcessesThatABarrierCounts(t *testing.T) {
	t.Parallel()
	c := connect(t)

	// A1 and A2 are two runs of one process, and C1 expects another size.
	names := strings.NewReplacer(
		"A1", recipelayout.NewBarrierGUID(3, "a"), "A2", recipelayout.NewBarrierGUID(3, "a"),
		"B1", recipelayout.NewBarrierGUID(3, "b"), "C1", recipelayout.NewBarrierGUID(4, "c"))

	for i, test := range []struct{ name, znodes, want string }{
		{"a restarted process", "~b/A1=old ~b/B1=b ~b/A2=new", "members:[b new] waiters:2"},
		{"another size", "~b/A1=a ~b/C1=c", "members:[a] waiters:1"},
		{"another library", "~b/U1=java ~b/A1=a ~b/U2=python", "members:[java a python] waiters:3"},
		{"a restarted process at a counting barrier", "b=3␣0 ~b/A1-#1=old ~b/A2-#2=new", "members:[new] waiters:1"},
	} {
		root := fmt.Sprint("/", i)
		createZnodes(t, c, root, names.Replace(test.znodes))
		assert.Contains(t, summarize(t, root, collect(t, c, root, 0).Jobs), "b barrier waiting "+test.want, test.name)
	}
}
