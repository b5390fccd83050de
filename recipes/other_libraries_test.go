package recipes_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Curator 5.5 and later downgrade a write lock by creating a read-lock znode with the same sequence number and then
// deleting the write-lock znode. Only readers may acquire the lock while the read-lock znode exists.
func TestDowngradedCuratorLockAdmitsOnlyReaders(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	curator, observer := dial(t, s), dial(t, s)
	for kind, name := range map[recipes.Kind]string{
		recipes.Mutex: "mutex", recipes.Writer: "writer", recipes.Latch: "latch", recipes.Selector: "selector", recipes.Reader: "reader",
	} {
		t.Run(name, func(t *testing.T) {
			path := "/" + name
			write := create(t, curator, path+"/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__WRIT__", ops.CreateOptions{Ephemeral: true, Sequential: true})
			w := startWaiterWith(t, dial(t, s), observer, path, 2, recipes.LockOptions{Kind: kind})
			testwait.Until(t, "the waiter watches the write znode", func() bool { return isWatched(t, s, write) })

			read := create(t, curator, path+"/_c_0b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__READ__"+write[len(write)-10:], ops.CreateOptions{Ephemeral: true})
			require.NoError(t, curator.Delete(t.Context(), write, ops.Any))

			if kind != recipes.Reader {
				testwait.Until(t, "the waiter watches the read znode or returns", func() bool { return !w.isWaiting() || isWatched(t, s, read) })
				if !w.isWaiting() {
					t.Errorf("Acquire returned %v, want it to wait for Curator's read lock", w.err)
				}
				require.NoError(t, curator.Delete(t.Context(), read, ops.Any))
			}
			release(t, w.awaitHeld(t))
		})
	}
}

// isWatched reports whether a client watches a znode.
func isWatched(t *testing.T, servers, path string) bool {
	t.Helper()
	for addr := range strings.SplitSeq(servers, ",") {
		text := must.Get(wiretest.Word(addr, "wchp"))(t)
		if strings.Contains(text, path+"\n") {
			return true
		}
	}
	return false
}
