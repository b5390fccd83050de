package election_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/runner"
)

// dialer returns a function that opens sessions with long timeouts.
func dialer(servers string) watch.Dial { return dialerWithTimeout(servers, testwait.Timeout) }

func dialerWithTimeout(servers string, connect time.Duration) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: connect, Seen: seen})
	}
}

func dial(t *testing.T, servers string) *ops.Conn {
	t.Helper()
	return testzk.Dial(t, servers, testwait.SessionTimeout)
}

// candidate is a participant in the election at /e.
type candidate struct {
	c    *ops.Conn
	held chan *recipes.Held
}

func startCandidate(t *testing.T, servers, id string, observer *ops.Conn) *candidate {
	t.Helper()
	k := &candidate{dial(t, servers), make(chan *recipes.Held, 1)}
	before := len(candidates(t, observer))

	done := make(chan struct{})
	ctx := t.Context() // this context is canceled before the t.Cleanup functions run
	go func() {
		defer close(done)
		h, err := recipes.Acquire(ctx, k.c, "/e", recipes.LockOptions{Kind: recipes.Latch, Data: []byte(id)})
		if err == nil {
			k.held <- h
		} else if ctx.Err() == nil {
			t.Errorf("Acquire for candidate %v: %v", id, err)
		}
	}()
	t.Cleanup(func() { <-done })

	testwait.Until(t, id+" has joined the election", func() bool { return len(candidates(t, observer)) > before })
	return k
}

// awaitLeadership waits until the candidate becomes the leader.
func (c *candidate) awaitLeadership(t *testing.T) *recipes.Held {
	t.Helper()
	select {
	case h := <-c.held:
		return h
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the candidate becomes the leader")
		return nil
	}
}

func (c *candidate) isWaiting() bool { return len(c.held) == 0 }

func candidates(t *testing.T, c *ops.Conn) []recipes.Queued {
	t.Helper()
	queue := must.Get(recipes.Contenders(t.Context(), c, "/e"))(t)
	return queue
}

func leaderID(t *testing.T, c *ops.Conn) string {
	t.Helper()
	l := must.Get(election.Current(t.Context(), c, "/e"))(t)
	if l == nil {
		return "-"
	}
	return l.ID
}

// TestLeaderStaysTheSameWhenCandidatesReconnect forces three candidates to reconnect by killing and pausing
// ZooKeeper servers. The elected candidate and all candidate znodes must stay the same. The test then checks that
// leadership passes to the next candidate after a release, a resignation and a session expiry.
func TestLeaderStaysTheSameWhenCandidatesReconnect(t *testing.T) {
	t.Parallel()

	cluster, servers := clustertest.Cluster(t, 3)
	observer := dial(t, servers)
	a := startCandidate(t, servers, "a", observer)
	held := a.awaitLeadership(t)
	b, c := startCandidate(t, servers, "b", observer), startCandidate(t, servers, "c", observer)
	before := candidates(t, observer)

	for _, step := range []struct {
		name  string
		do    func(context.Context, []string) (localcluster.Status, error)
		nodes string
	}{
		{"kill", cluster.Kill, "leader"}, {"start", cluster.Start, "all"}, {"pause", cluster.Pause, "leader"}, {"resume", cluster.Resume, "all"},
	} {
		status, err := step.do(t.Context(), []string{step.nodes})
		require.NoError(t, err, "%v %v", step.name, step.nodes)
		for _, conn := range []*ops.Conn{a.c, b.c, c.c, observer} {
			for _, n := range status.Nodes {
				if n.State == "paused" && n.Address == conn.Server() {
					conn.Cut() // reconnect now instead of waiting for the read timeout
				}
			}
			testwait.Until(t, "the client has reconnected", func() bool { return conn.Sync(t.Context(), "/e") == nil })
		}

		require.True(t, b.isWaiting(), "after %v: b must still be waiting", step.name)
		require.True(t, c.isWaiting(), "after %v: c must still be waiting", step.name)
		require.NoError(t, held.Err(), "after %v: a must still be the leader", step.name)
	}
	assert.Equal(t, before, candidates(t, observer), "candidates after the reconnects")

	// Candidate a releases its leadership, and b takes over.
	require.NoError(t, held.Release(t.Context()))
	held = b.awaitLeadership(t)
	assert.Equal(t, "b", leaderID(t, observer), "leader after the release")
	assert.True(t, c.isWaiting(), "c must still be waiting")

	// Candidate b is asked to resign, but stays the leader until it calls Release.
	term, stop := election.Term(t.Context(), b.c, held.Node())
	defer stop()
	resigned := make(chan error, 1)
	l := must.Get(election.Current(t.Context(), observer, "/e"))(t)
	go func() { resigned <- election.Resign(t.Context(), observer, l, false, false) }()

	select {
	case <-term.Done():
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until b is asked to resign")
	}
	assert.ErrorIs(t, context.Cause(term), election.ErrResign, "cancellation cause of the term")
	assert.True(t, c.isWaiting(), "c must wait until b releases")
	assert.Empty(t, resigned, "Resign must block until b releases")

	require.NoError(t, held.Release(t.Context()))
	assert.NoError(t, <-resigned, "Resign")
	held = c.awaitLeadership(t)

	// Simulate a crash of candidate c by closing its session.
	d := startCandidate(t, servers, "d", observer)
	require.NoError(t, c.c.SessionHandle().End(t.Context()))
	d.awaitLeadership(t)
	testwait.Until(t, "c notices that it has lost the leadership", func() bool { return held.Err() != nil })
	assert.Equal(t, "d", leaderID(t, observer), "leader after the session expiry")
}

// Resign asks the current leader to step down. In forced mode, Resign must delete the leader's znode only if the leader
// does not acknowledge that request.
func TestForcedResignationDeletesZnodeOfUnresponsiveLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	observer := dial(t, servers)
	proxy := wiretest.NewProxy(t, servers)

	resign := func() <-chan error {
		l, err := election.Current(t.Context(), observer, "/e")
		require.NoError(t, err, "Current")
		require.NotNil(t, l, "Current")
		c, resigned := dial(t, proxy.Addr), make(chan error, 1)
		go func() { resigned <- election.Resign(t.Context(), c, l, true, false) }()
		return resigned
	}

	defer election.SetAckTimeout(testwait.Timeout)()
	a := startCandidate(t, servers, "a", observer)
	held := a.awaitLeadership(t)
	term, stop := election.Term(t.Context(), a.c, held.Node())
	resigned := resign()
	<-term.Done()
	testwait.Until(t, "the leader acknowledges the request", func() bool {
		stat, err := observer.Stat(t.Context(), held.Node())
		return err == nil && stat.Version == 2
	})

	stop()
	require.NoError(t, held.Release(t.Context()))
	assert.NoError(t, <-resigned, "Resign of a responsive leader")
	assert.Zero(t, proxy.Counts()[wire.OpDelete], "delete requests sent by Resign")

	election.SetAckTimeout(50 * time.Millisecond)
	held = startCandidate(t, servers, "b", observer).awaitLeadership(t)
	assert.NoError(t, <-resign(), "Resign of an unresponsive leader")
	testwait.Until(t, "the unresponsive leader has lost its znode", func() bool { return held.Err() != nil })
}

// leaderIDs maps a sequence of election leaders to their IDs. A nil leader becomes "-".
func leaderIDs(leaders iter.Seq2[*election.Leader, error]) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for l, err := range leaders {
			id := "-"
			if l != nil {
				id = l.ID
			}
			if !yield(id, err) {
				return
			}
		}
	}
}

func TestWatchingElectionReportsEachLeaderOnce(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	next, stop := iter.Pull2(leaderIDs(election.Follow(t.Context(), dialer(servers), "/e", nil)))
	defer stop()
	expect := func(want string) {
		t.Helper()
		id, err, _ := next()
		require.Equal(t, want, id, "next leader")
		require.NoError(t, err, "Follow")
	}

	expect("-")
	a := startCandidate(t, servers, "a", c)
	expect("a")
	b := startCandidate(t, servers, "b", c)
	require.NoError(t, a.awaitLeadership(t).Release(t.Context()))
	expect("b")
	require.NoError(t, b.awaitLeadership(t).Release(t.Context()))
	expect("-")
}

// TestWatchingElectionContinuesAfterSessionExpiryAndOutage checks that Follow continues after a session expiry and a
// full outage, and that it reports the outage only once.
// The followed candidates have a single znode each, and their names repeat when the path is recreated.
func TestWatchingElectionSurvivesRecreatedPathAndUnreadableLeader(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, ctx := testzk.Dial(t, servers), t.Context()
	join := func(id, acl string) string {
		entries := []ops.ACL{must.Get(ops.ParseACL(acl))(t)}
		return must.Get(c.Create(ctx, "/e/x-latch-", []byte(id), ops.CreateOptions{Sequential: true, ACL: entries}))(t)
	}
	must.Get(c.Create(ctx, "/e", nil, ops.CreateOptions{}))(t)
	first := join("a", "world:anyone:cdrwa")

	next, stop := iter.Pull2(leaderIDs(election.Follow(ctx, dialer(servers), "/e", nil)))
	defer stop()
	expect := func(want string) {
		t.Helper()
		id, err, _ := next()
		require.NoError(t, err, "Follow")
		require.Equal(t, want, id, "leader")
	}
	expect("a")

	must.Get(c.Multi(ctx, []ops.Op{
		ops.DeleteOp(first, ops.Any), ops.DeleteOp("/e", ops.Any),
		ops.CreateOp("/e", nil, ops.CreateOptions{}), ops.CreateOp("/e/x-latch-", []byte("b"), ops.CreateOptions{Sequential: true}),
	}))(t)
	expect("b")

	// An unreadable leader is not passed over in favor of the next candidate.
	hidden := join("c", "world:anyone:cda")
	join("d", "world:anyone:cdrwa")
	require.NoError(t, c.Delete(ctx, first, ops.Any))
	repair := time.AfterFunc(200*time.Millisecond, func() {
		_, err := c.SetACL(ctx, hidden, []ops.ACL{must.Get(ops.ParseACL("world:anyone:cdrwa"))(t)}, ops.Any)
		assert.NoError(t, err, "SetACL")
	})
	defer repair.Stop()
	expect("c")
}

func TestWatchingElectionContinuesAfterSessionExpiryAndOutage(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	cluster, servers := clustertest.Cluster(t, 1)
	c := dial(t, servers)
	var session atomic.Pointer[ops.Conn]
	recordingDial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		connect := testwait.Timeout
		if seen > 0 {
			connect = 3 * time.Second // Follow reports the outage after this timeout
		}
		conn, err := dialerWithTimeout(servers, connect)(ctx, seen)
		session.Store(conn)
		return conn, err
	}

	messages := make(chan string, 100)
	leaders := make(chan string, 100)
	done := make(chan struct{})
	ctx := t.Context() // this context is canceled before the t.Cleanup functions run
	go func() {
		defer close(done)
		for id, err := range leaderIDs(election.Follow(ctx, recordingDial, "/e", func(line string) { messages <- line })) {
			leaders <- fmt.Sprint(id, " ", err)
		}
	}()
	t.Cleanup(func() { <-done })

	receive := func(from chan string) string {
		t.Helper()
		select {
		case line := <-from:
			return line
		case <-time.After(testwait.Timeout):
			t.Fatal("timed out waiting for a leader or a message from Follow")
			return ""
		}
	}
	expect := func(want string) {
		t.Helper()
		require.Equal(t, want, receive(leaders), "next leader and error from Follow")
	}

	expect("- <nil>")

	require.NoError(t, session.Load().SessionHandle().End(t.Context()))
	startCandidate(t, servers, "a", c)
	expect("a <nil>")
	for len(messages) > 0 {
		<-messages // on a slow machine, Follow may already have reported a delay
	}

	_, err := cluster.Kill(t.Context(), []string{"all"})
	require.NoError(t, err, "Kill")
	gone := receive(messages)

	_, err = cluster.Start(t.Context(), []string{"all"})
	require.NoError(t, err, "Start")
	assert.NotEqual(t, gone, receive(messages), "the message after the restart must not repeat the outage message")
	if len(leaders) > 0 {
		t.Errorf("Follow reported the leader %v, want no change", <-leaders)
	}
}

// The client that watches the election connects to a server that lags behind because the server was paused. The
// client must sync before its first read, or it could report a former leader.
func TestWatchingElectionNeverReportsFormerLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const rounds = 5
	cluster, servers := clustertest.Cluster(t, 3)
	list := strings.Split(servers, ",")
	status := must.Get(cluster.Status(t.Context()))(t)
	behind := 0
	for i, n := range status.Nodes {
		if n.State == "follower" {
			behind = i
		}
	}

	others := slices.Delete(slices.Clone(list), behind, behind+1)
	writer := dial(t, strings.Join(others, ","))
	node := []string{fmt.Sprint(behind + 1)}

	elect := func(id string) {
		t.Helper()
		for _, q := range candidates(t, writer) {
			require.NoError(t, writer.Delete(t.Context(), q.Node, ops.Any))
		}
		_, err := writer.Create(t.Context(), "/e/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-latch-", []byte(id), ops.CreateOptions{Sequential: true, Parents: true})
		require.NoError(t, err, "Create")
	}

	for round := range rounds {
		elect(fmt.Sprintf("old %d", round))
		_, err := cluster.Pause(t.Context(), node)
		require.NoError(t, err, "Pause")
		elect(fmt.Sprintf("new %d", round))

		p := wiretest.NewProxy(t, list[behind])
		p.Hold()
		messages := make(chan string, 1)
		go func() {
			for id, err := range leaderIDs(election.Follow(t.Context(), dialer(p.Addr), "/e", nil)) {
				messages <- fmt.Sprint(id, " ", err)
				return
			}
		}()

		_, err = cluster.Resume(t.Context(), node)
		require.NoError(t, err, "Resume")
		testwait.Until(t, "Follow sends its first request", func() bool { return len(p.Peek()) > 0 })
		asked := p.Peek()
		assert.Equal(t, 1, asked[wire.OpSync], "sync requests")
		assert.Len(t, asked, 1, "request types sent before the sync reply")

		p.Release()
		select {
		case got := <-messages:
			assert.Equal(t, fmt.Sprintf("new %d <nil>", round), got, "first leader and error from Follow")
		case <-time.After(testwait.Timeout):
			t.Fatal("timed out waiting until Follow reports a leader")
		}
	}
}

func TestLosingLeadershipCancelsContext(t *testing.T) {
	for _, loss := range []string{"deleted", "expired"} {
		t.Run(loss, func(t *testing.T) {
			ensemble := clustertest.New(t)
			proxy, other := ensemble.Proxy(), ensemble.Connect()
			leader := startCandidate(t, proxy.Servers(), "a", other)
			held := leader.awaitLeadership(t)
			term, stop := election.Term(t.Context(), leader.c, held.Node())
			defer stop()

			if loss == "expired" {
				proxy.Fault("expire sync once")
				_ = leader.c.Sync(t.Context(), "/") // triggers the injected session expiry
			} else if err := other.Delete(t.Context(), held.Node(), ops.Any); err != nil {
				t.Fatalf("deleting the leader's znode: %v", err)
			}

			testwait.Until(t, "the term ends", func() bool { return term.Err() != nil })
			if cause := context.Cause(term); !errors.Is(cause, runner.ErrNoLease) {
				t.Errorf("the term ended with %v, want %v", cause, runner.ErrNoLease)
			}
		})
	}
}
