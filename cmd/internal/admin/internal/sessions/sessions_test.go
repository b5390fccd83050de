package sessions

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// A session's Watches field is empty if the session has no watches, and nil if no server reported its watches.
func TestMergeSessionsDistinguishesNoWatchesFromUnknownWatches(t *testing.T) {
	const monitor = 9
	ephemerals := []string{"/e"}
	sample := health.Sample{Servers: []health.Server{
		{
			Address: "a:1", ID: 1, Session: monitor, Clients: []ops.Client{{Session: 2}, {Session: 1}, {Session: monitor}},
			Holdings: map[int64]*health.Holding{1: {Ephemerals: ephemerals, Watches: []string{"/w"}}},
		},
		{
			Address: "b:1", ID: 2, Clients: []ops.Client{{Session: 3}}, Unseen: []health.Unseen{{What: "wchc", Why: "not allowed"}},
			Holdings: map[int64]*health.Holding{1: {Ephemerals: ephemerals}},
		},
	}}

	var got []string
	for _, s := range mergeSessions(sample.Picture(), map[int64][]string{4: {"/orphan"}}) {
		got = append(got, fmt.Sprintf("%d@%s %v %v known=%v", s.ID, s.Server, s.Ephemerals, s.Watches, s.Watches != nil))
	}

	want := []string{"4@ [/orphan] [] known=false", "1@a:1 [/e] [/w] known=true", "2@a:1 [] [] known=true", "3@b:1 [] [] known=false"}
	assert.Equal(t, want, got, "merged sessions")
}

func TestLostQuorumIsReportedEvenIfOneServerRefusesConnections(t *testing.T) {
	s := &health.Sample{Servers: []health.Server{{Address: "a:1", Err: errors.New("refused")}, {Address: "b:1", Err: ops.ErrNoQuorum}}}
	err := CheckAnyServing(t.Context(), s)
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "CheckAnyServing")
	assert.ErrorIs(t, err, ops.ErrNoServer, "CheckAnyServing")
	s.Servers[0].Err = nil
	assert.NoError(t, CheckAnyServing(t.Context(), s))
}

func TestNoteNamesTheServersWithUnlistedWatches(t *testing.T) {
	server := func(address string, watches float64) health.Server {
		listed := map[int64]*health.Holding{1: {Watches: []string{"/w"}}}
		return health.Server{Address: address, Metrics: map[string]float64{health.Watches: watches}, Holdings: listed}
	}
	sample := health.Sample{Servers: []health.Server{server("a:1", 1), server("b:1", 1001), server("c:1", 3)}}

	p := sample.Picture()
	assert.Contains(t, ClientNotes(p, p), "not seen: child watches (1000 on b:1, 2 on c:1), because servers count them but do not list them", "notes")
}
