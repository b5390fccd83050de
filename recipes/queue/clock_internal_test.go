package queue

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestIDsExpireOnlyIfBothClocksAgree(t *testing.T) {
	t.Parallel()

	q, now := queueWithTokens(t), time.Now()
	old, today := utcDate(now, -5), utcDate(now, 0)
	for _, day := range []string{old, today} {
		must.Get(q.conn.Create(t.Context(), "/q/ids/"+day, nil, ops.CreateOptions{Parents: true}))(t)
	}

	q.removeOldIDs(t.Context(), "/q/ids/"+today, now.AddDate(0, 0, -5))
	assert.ElementsMatch(t, []string{old, today}, clustertest.Children(t, q.conn.Conn, "/q/ids"), "days left if the server's clock is ahead")

	q.removeOldIDs(t.Context(), "/q/ids/"+today, now.AddDate(0, 0, 5))
	assert.Equal(t, []string{today}, clustertest.Children(t, q.conn.Conn, "/q/ids"), "days left if the client's clock is ahead")
}

func TestWorkerWarnsOnceAboutAWrongClock(t *testing.T) { // not parallel, because the process warns only once
	defer warnedOfClockSkew.Store(false)

	var got []string
	w := &worker{q: queueWithTokens(t, "a"), node: "/q"}
	w.OnMessage = func(line string) { got = append(got, line) }

	w.checkClock(t.Context(), time.Now().Add(time.Minute))
	w.checkClock(t.Context(), time.Now().Add(-time.Hour))
	require.Empty(t, got, "warnings for a small difference and for a slow request")

	for range 2 {
		w.checkClock(t.Context(), time.Now().Add(8*time.Hour))
	}
	require.Len(t, got, 1, "warnings for a clock that is 8 hours ahead")
	assert.Contains(t, got[0], "ahead of the server's", "the warning")
}
