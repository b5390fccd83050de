//go:build unix

package queue_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// Three items fail on two workers while a third worker is busy. Jobs recognize their last attempt by its number,
// so a declined attempt must not use a number.
func TestDeclinedAttemptKeepsItsNumber(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		acl   []ops.ACL
		waits bool
	}{
		"left to the busy worker":  {waits: true},
		"without admin permission": {acl: []ops.ACL{{Perms: wire.PermAll &^ wire.PermAdmin, Scheme: "world", ID: "anyone"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, servers, log := t.Context(), startEnsemble(t), newLog(t)
			conn := dial(t, servers)
			q := openQueue(t, conn, queue.Kazoo)
			stat := func(path string) ops.Stat { s, _, _ := conn.Exists(ctx, path); return s }

			push(t, q, queue.PushOptions{}, "creates the queue")
			complete(t, claimNext(t, q.NewConsumer()))

			// The last item has failed three times, and is held back until two workers are suspect.
			last := must.Get(conn.Create(ctx, "/q/entries/entry-100-", nil, ops.CreateOptions{Sequential: true}))(t)
			if c.acl != nil {
				must.Get(conn.SetACL(ctx, last, c.acl, ops.Any))(t)
			}
			for range 2 {
				assert.NoError(t, claimNext(t, q.NewConsumer()).Retry(ctx, 0), "Retry")
			}
			held := claimNext(t, q.NewConsumer())

			script := `case $(cat) in
				long) until [ -e ` + log + `.go ]; do sleep 0.05; done ;;
				bad) exit 1 ;;
				*) echo $ZOOCTL_TRY >>` + log + ` ;;
			esac`
			startWorkers(t, servers, 4, script, script, script)

			push(t, q, queue.PushOptions{}, "long")
			testwait.Until(t, "one worker is busy", func() bool { return stat("/q/taken").NumChildren == 2 })

			push(t, q, queue.PushOptions{}, "bad", "bad", "bad")
			testwait.Until(t, "two workers are suspect", func() bool {
				var values []byte
				for _, worker := range clustertest.Children(t, conn, "/q/workers") {
					value, _, _ := conn.Get(ctx, "/q/workers/"+worker)
					values = append(values, value...)
				}
				return strings.Count(string(values), "suspect") == 2
			})

			before := stat(last)
			assert.NoError(t, held.Retry(ctx, 0), "Retry")
			if c.waits {
				testwait.Until(t, "a worker has declined the item", func() bool { return stat(last) != before })
				assert.NotZero(t, stat(last), "the item must wait for the busy worker")
				assert.NoError(t, os.WriteFile(log+".go", nil, 0o600))
			}

			testwait.Until(t, "the item is done", func() bool { return stat(last).Czxid == 0 })
			assert.Equal(t, "4\n", string(must.Get(os.ReadFile(log))(t)), "ZOOCTL_TRY in the last of four attempts")
		})
	}
}
