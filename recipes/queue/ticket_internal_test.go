package queue

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func queueWithPushes(t *testing.T, names ...string) *Queue {
	t.Helper()
	q, err := Open(clustertest.Dial(t, clustertest.Start(t, 1)), Place{Path: "/q"})
	for _, name := range names {
		if err == nil {
			_, err = q.conn.Create(t.Context(), "/q/pushing/"+name, nil, ops.CreateOptions{Parents: true})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return q
}

func TestTicketIsOldOnlyByItsNameAndTheClockOfTheServers(t *testing.T) {
	t.Parallel()
	old, recent := "ticket-2001-01-01-A", "ticket-"+utcDate(time.Now(), 0)+"-B"
	q := queueWithPushes(t, "1000a", old, recent)
	own := q.createToken(t.Context())
	names := clustertest.Children(t, q.conn.Conn, "/q/pushing")
	if own == nil || len(names) != 4 {
		t.Fatalf("the ticket of a pusher with a wrong clock is gone: %v", names)
	}
	q.removeOldTokens(t.Context(), own, names, 0)
	if names = clustertest.Children(t, q.conn.Conn, "/q/pushing"); len(names) != 3 || slices.Contains(names, old) {
		t.Errorf("%v is left, want all but %s", names, old)
	}
}

func TestMissingTicketProvesNothingIfAnotherClientMayHaveDeletedIt(t *testing.T) {
	t.Parallel()
	q := queueWithPushes(t, "1000a")
	own := q.createToken(t.Context())
	q.deleteToken(t.Context(), own)
	entries, err := q.conn.Create(t.Context(), q.entriesDir, nil, ops.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	stat, err := q.conn.Stat(t.Context(), entries)
	if err != nil {
		t.Fatal(err)
	}
	if used, err := q.isTokenUsed(t.Context(), own); !used || err != nil {
		t.Errorf("a ticket that is gone: used %v, %v", used, err)
	}
	for name, other := range map[string]pushToken{
		"in a new folder":       {own.path, own.parentCzxid - 1, own.zxidBeforePush, own.created},
		"with the same entries": {own.path, own.parentCzxid, stat.Pzxid, own.created},
		"after a long sleep":    {own.path, own.parentCzxid, own.zxidBeforePush, own.created.Add(-tokenLifetime)},
	} {
		if _, err := q.isTokenUsed(t.Context(), &other); !errors.Is(err, errTokenInconclusive) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
