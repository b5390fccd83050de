//go:build unix

package queue_test

import (
	"context"
	"os"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestUntilEmptyFailsOnlyForNewDeadLetter(t *testing.T) {
	t.Parallel()
	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	cmd := runner.Command{Argv: []string{"sh", "-c", `[ "$ZOOCTL_ITEM" = good ] || exit 65`}}

	push(t, q, queue.PushOptions{}, "bad", "good")
	err := q.Work(t.Context(), cmd, queue.WorkOptions{UntilEmpty: true})
	assert.ErrorIs(t, err, queue.ErrDeadLetter, "first batch")
	assert.NotErrorIs(t, err, recipes.ErrHalted, "first batch")

	push(t, q, queue.PushOptions{}, "good")
	assert.NoError(t, q.Work(t.Context(), cmd, queue.WorkOptions{UntilEmpty: true}), "second batch on the same Queue")
}

func TestUntilEmptyRemembersDeadLetterAfterSessionLoss(t *testing.T) {
	t.Parallel()
	s := startEnsemble(t)
	q := openQueue(t, dial(t, s), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "bad", "slow")

	log := newLog(t)
	script := `[ "$ZOOCTL_ITEM" = bad ] && exit 65; [ -s "$0" ] && exit 0; echo started > "$0"; exec sleep 1000`
	conns := []*ops.Conn{dial(t, s), dial(t, s)}
	var dials atomic.Int32
	next := func(context.Context) (*ops.Conn, error) { return conns[dials.Add(1)-1], nil }
	ended := make(chan error, 1)
	go func() {
		ended <- queue.Serve(t.Context(), next, queue.Place{Path: "/q"}, runner.Command{Argv: []string{"sh", "-c", script, log}}, queue.WorkOptions{UntilEmpty: true})
	}()

	testwait.Until(t, "the second item starts", func() bool { return len(must.Get(os.ReadFile(log))(t)) > 0 })
	require.NoError(t, conns[0].Close())

	assert.ErrorIs(t, <-ended, queue.ErrDeadLetter, "Serve")
	assert.Equal(t, int32(2), dials.Load(), "sessions")
}
