package journal_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A client recreates a queue's parent znode during a recursive delete, which resets the parent's sequence counter.
// Undoing the delete must restore the counter, so that no sequence number is issued twice.
func TestUndoRestoresSequenceCounterOfRecreatedParent(t *testing.T) {
	for name, deletedAgain := range map[string]bool{"parent survives": false, "parent is deleted again": true} {
		t.Run(name, func(t *testing.T) {
			c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
			push := func() string {
				return must.Get(c.Create(ctx, "/t/item-", nil, ops.CreateOptions{Sequential: true}))(t)
			}
			must.Get(c.Create(ctx, "/t", nil, ops.CreateOptions{}))(t)
			// Delete the newest sequential child, so that the parent's sequence counter cannot be inferred from the
			// names of its children.
			item, consumed := push(), push()
			require.NoError(t, c.Delete(ctx, consumed, ops.Any))

			var d journal.Draft
			remove := func() {
				require.NoError(t, d.AddRemoval(ctx, c, "/t"))
				must.Get(c.Remove(ctx, "/t", ops.RemoveOptions{Recursive: true}))(t)
			}
			remove()
			must.Get(c.Create(ctx, "/t", nil, ops.CreateOptions{}))(t)
			if deletedAgain {
				remove()
			}
			entry := must.Get(j.Save(journal.Entry{}, &d))(t)

			must.Get(j.Undo(ctx, c, entry.ID, journal.UndoOptions{}))(t)
			assert.Equal(t, []string{ops.Base(item)}, clustertest.Children(t, c, "/t"), "children after Undo")
			assert.Greater(t, push(), consumed, "the first item created after Undo must have an unused number")
		})
	}
}
