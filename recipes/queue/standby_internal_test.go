package queue

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// On ClickHouse Keeper, the deletion of a claim does not raise the Pzxid of its parent.
func TestStandbyNoticesAReleasedClaimWithoutANewPzxid(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	q := must.Get(Open(c, Place{Path: "/q"}))(t)
	must.Get(q.Push(t.Context(), [][]byte{nil, nil}, PushOptions{}))(t)
	must.Get(q.NewConsumer().TryNext(t.Context()))(t)

	w := &idleWaiter{q: q}
	last := &listing{
		entriesStat: must.Get(c.Stat(t.Context(), q.entriesDir))(t),
		claimsStat:  must.Get(c.Stat(t.Context(), q.claimsDir))(t),
	}
	assert.False(t, must.Get(w.mayHaveItems(t.Context(), last, time.Time{}))(t), "mayHaveItems without a change")

	last.claimsStat.NumChildren++
	assert.True(t, must.Get(w.mayHaveItems(t.Context(), last, time.Time{}))(t), "mayHaveItems with one claim fewer")
}
