package queue

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// An interrupted command reports an unknown outcome if its context has tracked an unanswered write.
func TestUnansweredTicketLeavesNoOutcomeInDoubt(t *testing.T) {
	t.Parallel()

	_, servers := clustertest.Cluster(t, 1)
	proxy := wiretest.NewProxy(t, testzk.First(servers))
	q, err := Open(testzk.Dial(t, proxy.Addr), Place{Path: "/q"})
	require.NoError(t, err)
	_, err = q.Push(t.Context(), [][]byte{[]byte("first"), []byte("second")}, PushOptions{})
	require.NoError(t, err)

	consumer := q.NewConsumer()
	_, err = consumer.TryNext(t.Context())
	require.NoError(t, err)

	ctx := session.TrackWrites(t.Context())
	proxy.CutReply(wire.OpMulti)
	items, err := consumer.claimByTicket(ctx, 1, 0, nil)
	require.NoError(t, err)

	assert.Empty(t, items, "items claimed without a ticket")
	assert.False(t, session.WriteTrackerOf(ctx).OutcomeUnknown(), "the outcome is unknown")
}

// Jobs vary in length, so a first job that is slightly too short says little about the others.
func TestOnlyAClearlyShortFirstJobEndsTheDrawingOfTickets(t *testing.T) {
	for job, want := range map[time.Duration]bool{
		1500 * time.Millisecond: true,
		750 * time.Millisecond:  true,
		650 * time.Millisecond:  false,
	} {
		var budget ticketBudget
		budget.addJob(job, time.Millisecond)
		assert.Equal(t, want, budget.hasLongJobs(), "hasLongJobs after a first job of %v", job)
	}
}

// The items that end a wait may be unlike the earlier ones.
func TestConsumerDrawsTicketsAgainAfterAWait(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	q := must.Get(Open(c, Place{Path: "/q"}))(t)
	_, err := q.Push(t.Context(), [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push to the new queue")
	item := must.Get(q.NewConsumer().TryNext(t.Context()))(t)
	require.NoError(t, item.Done(t.Context()), "Done")

	q.tickets.addJob(0, time.Millisecond)
	require.False(t, q.tickets.hasLongJobs(), "hasLongJobs after a short job")

	var waiting sync.WaitGroup
	waiting.Go(func() {
		_, err := q.NewConsumer().Next(t.Context(), false)
		assert.NoError(t, err, "Next")
	})
	testwait.Until(t, "the consumer is idle", func() bool {
		stat, exists, err := c.Exists(t.Context(), "/q/idle")
		return err == nil && exists && stat.NumChildren == 1
	})

	_, err = q.Push(t.Context(), [][]byte{nil}, PushOptions{})
	require.NoError(t, err, "Push to the idle consumer")
	waiting.Wait()

	assert.True(t, q.tickets.hasLongJobs(), "hasLongJobs after the wait")
}
