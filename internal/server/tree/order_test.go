package tree_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

// TestChildrenAreListedInSameOrderAfterLoadingSnapshot checks that children are listed in the same order on each call
// and after loading a snapshot.
func TestChildrenAreListedInSameOrderAfterLoadingSnapshot(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 1))

	for _, n := range []int{1, 6, 7, 32, 33, 3000} {
		r := newDriver(t, 1)
		r.write(wire.OpCreate, create("/p", 0))
		for i := range n {
			// Aa and BB have the same hash code in Java.
			r.write(wire.OpCreate, create(fmt.Sprintf("/p/%s%d", []string{"Aa", "BB", "é"}[rnd.IntN(3)], i), 0))
		}

		list := func(x *tree.Tree) []string { return slices.Collect(x.Node("/p").Children()) }
		want := list(r.tree)
		assert.Len(t, want, n, "children of /p")
		assert.Equal(t, want, list(r.tree), "second listing of %d children", n)

		var b bytes.Buffer
		require.NoError(t, r.tree.Snapshot().WriteTo(&b, func() {}))
		again := must.Get(tree.Load(&b))(t)
		assert.Equal(t, want, list(again), "listing of %d children after loading a snapshot", n)
	}
}
