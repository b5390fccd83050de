package queue

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func queueWithTokens(t *testing.T, names ...string) *Queue {
	t.Helper()
	q, err := Open(testzk.Dial(t, clustertest.Start(t, 1)), Place{Path: "/q"})
	for _, name := range names {
		if err == nil {
			_, err = q.conn.Create(t.Context(), "/q/pushing/"+name, nil, ops.CreateOptions{Parents: true})
		}
	}
	require.NoError(t, err, "Create")
	return q
}

// An idempotency token is a znode with a date in its name. It may be deleted only if both that date (from the client's
// clock) and the znode's timestamp (from the server's clock) are old.
func TestOnlyExpiredIdempotencyTokensAreDeleted(t *testing.T) {
	t.Parallel()

	old, recent := "ticket-2001-01-01-A", "ticket-"+utcDate(time.Now(), 0)+"-B"
	q := queueWithTokens(t, "1000a", old, recent)

	own := q.createToken(t.Context())
	names := clustertest.Children(t, q.conn.Conn, "/q/pushing")
	require.NotNil(t, own, "createToken")
	require.Len(t, names, 4, "a new token with an old date in its name must be kept")

	q.removeOldTokens(t.Context(), own, names, 0)
	names = clustertest.Children(t, q.conn.Conn, "/q/pushing")
	assert.Len(t, names, 3, "tokens after removeOldTokens")
	assert.NotContains(t, names, old, "tokens after removeOldTokens")
}

// The idempotency token is a znode that a successful push deletes, so its absence normally proves success. If another
// client may have deleted the token, isTokenUsed must return an error.
func TestPushOutcomeIsUnknownIfAnotherClientMayHaveDeletedIdempotencyToken(t *testing.T) {
	t.Parallel()

	q := queueWithTokens(t, "1000a")
	own := q.createToken(t.Context())
	q.deleteToken(t.Context(), own)
	entries, err := q.conn.Create(t.Context(), q.entriesDir, nil, ops.CreateOptions{})
	require.NoError(t, err, "Create")
	stat, err := q.conn.Stat(t.Context(), entries)
	require.NoError(t, err, "Stat")

	used, err := q.isTokenUsed(t.Context(), own)
	assert.True(t, used, "isTokenUsed of a deleted token")
	assert.NoError(t, err, "isTokenUsed of a deleted token")

	for name, other := range map[string]pushToken{
		"the token's parent was recreated": {own.path, own.parentCzxid - 1, own.zxidBeforePush, own.created},
		"no item was added":                {own.path, own.parentCzxid, stat.Pzxid, own.created},
		"the token may have expired":       {own.path, own.parentCzxid, own.zxidBeforePush, own.created.Add(-tokenLifetime)},
	} {
		_, err := q.isTokenUsed(t.Context(), &other)
		assert.ErrorIs(t, err, errTokenInconclusive, "isTokenUsed when %v", name)
	}
}
