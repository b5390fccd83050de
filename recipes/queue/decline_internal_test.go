package queue

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// newDecliningFleet registers a trusted worker and two suspect ones. It also returns a claimed item that is in the
// third of its four attempts.
func newDecliningFleet(t *testing.T, conn *ops.Conn) (workers [3]*worker, item *Item) {
	t.Helper()
	ctx, q := t.Context(), must.Get(Open(conn, Place{Path: "/q"}))(t)
	for i := range workers {
		w := &worker{q: q, Tries: 4, standing: job.NewStanding()}
		w.node, workers[i] = must.Get(q.register(ctx, recipelayout.QueueWorkers, ""))(t), w
		if i > 0 {
			makeSuspect(t, w)
		}
	}

	must.Get(q.Push(ctx, [][]byte{[]byte("x")}, PushOptions{}))(t)
	for range 2 {
		require.NoError(t, must.Get(q.NewConsumer().TryNext(ctx))(t).Retry(ctx, 0), "Retry")
	}
	return workers, must.Get(q.NewConsumer().TryNext(ctx))(t)
}

func makeSuspect(t *testing.T, w *worker) {
	t.Helper()
	w.standing.Record("good", job.Done)
	for _, id := range []string{"a", "b", "c"} {
		w.standing.Record(id, job.Failed)
	}
	require.NoError(t, w.publishStanding(t.Context(), job.Suspect, false), "publishStanding")
}

// assertReachesTrustedWorker lets the suspect workers look for work, and then expects the trusted one to get an item.
func assertReachesTrustedWorker(t *testing.T, workers [3]*worker) {
	t.Helper()
	tryNext := func(w *worker) error {
		k := w.q.NewConsumer()
		k.entriesToSkip, k.decline = w.entriesToSkip, w.decline
		_, err := k.TryNext(t.Context())
		return err
	}
	for _, w := range workers[1:] {
		assert.ErrorIs(t, tryNext(w), ErrEmpty, "TryNext on a suspect worker")
	}
	assert.NoError(t, tryNext(workers[0]), "TryNext on the trusted worker")
}

func TestWorkerPassesItsTurnOnceItIsNoLongerFailing(t *testing.T) {
	t.Parallel()
	workers, item := newDecliningFleet(t, testzk.Dial(t, clustertest.Start(t, 1)))
	workers[0].failures.add(item)
	require.NoError(t, item.Retry(t.Context(), 0), "Retry")

	doneElsewhere := func(context.Context, []string) (map[string]job.FinalState, error) {
		return map[string]job.FinalState{"a": job.DoneElsewhere, "b": job.DoneElsewhere, "c": job.DoneElsewhere}, nil
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	workers[1].standing.Monitor(ctx, doneElsewhere, func(context.Context, job.Trust) error { stop(); return nil }, t.Logf)
	require.Equal(t, job.Failing, workers[1].standing.Trust(), "standing")
	require.True(t, workers[1].decline(t.Context(), item.Name), "a failing worker must decline the last attempt")

	makeSuspect(t, workers[1])
	assertReachesTrustedWorker(t, workers)
}

// The trusted worker loses the reply to its claim, and reads the item only after a peer has considered it.
func TestWorkerPassesNoTurnWhileTheItemIsClaimed(t *testing.T) {
	t.Parallel()
	ctx, conn := t.Context(), testzk.Dial(t, clustertest.Start(t, 1))
	workers, item := newDecliningFleet(t, conn)
	workers[1].decline(ctx, item.Name)
	workers[0].failures.add(item.q.newClaimedItem(item.Name, item.Data, must.Get(conn.Stat(ctx, item.Path()))(t)))
	require.NoError(t, item.Retry(ctx, 0), "Retry")
	assertReachesTrustedWorker(t, workers)
}

// entriesToSkip never skips an unreadable item, so a worker that declined it would pass its turn in a busy loop.
func TestWorkerDoesNotDeclineAnUnreadableItem(t *testing.T) {
	testkind.Embedded(t, "older Apache servers let every client read a znode's stat")
	t.Parallel()
	ctx, conn := t.Context(), testzk.Dial(t, clustertest.Start(t, 1))
	workers, item := newDecliningFleet(t, conn)
	require.NoError(t, item.Retry(ctx, 0), "Retry")
	must.Get(conn.SetACL(ctx, item.Path(), []ops.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	assert.False(t, workers[1].decline(ctx, item.Name), "the worker declined an unreadable item")
}

// A session with a revoked password reads masked hashes. Its denied write is then retried with the new password.
func TestPassingATurnKeepsPasswordHashes(t *testing.T) {
	t.Parallel()
	for password, wantDeclined := range map[string]bool{"original": true, "rotated": false} {
		t.Run(password, func(t *testing.T) {
			t.Parallel()
			ctx, servers, file := t.Context(), clustertest.Start(t, 1), filepath.Join(t.TempDir(), "password")
			logIn := func(secret string) *ops.Conn {
				require.NoError(t, os.WriteFile(file, []byte(secret), 0o600))
				conn := must.Get(ops.Dial(ctx, ops.Config{
					Servers: strings.Split(servers, ","), SessionTimeout: testwait.Timeout, ConnectTimeout: testwait.Timeout,
					Auth: []ops.Auth{{Scheme: "digest", Data: []byte(secret), File: file}},
				}))(t)
				t.Cleanup(func() { _ = conn.Close() })
				return conn
			}

			workers, item := newDecliningFleet(t, logIn("app:original"))
			require.NoError(t, item.Retry(ctx, 0), "Retry")

			admin := logIn("app:" + password)
			want := []ops.ACL{
				{Perms: wire.PermAll, Scheme: "digest", ID: ops.DigestID("app", password)},
				{Perms: wire.PermRead, Scheme: "world", ID: "anyone"},
			}
			must.Get(admin.SetACL(ctx, item.Path(), want, ops.Any))(t)
			require.NoError(t, item.q.conn.Sync(ctx, item.Path()), "Sync")

			assert.Equal(t, wantDeclined, workers[1].decline(ctx, item.Name), "whether the worker declined the item")
			got, _, err := admin.ACL(ctx, item.Path())
			require.NoError(t, err, "ACL")
			assert.Equal(t, want, got, "the item's ACL")
		})
	}
}
