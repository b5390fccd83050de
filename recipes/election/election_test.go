package election_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/runner"
)

const patience = clustertest.Patience

// dialer opens sessions that live for as long as the servers allow.
func dialer(servers string) watch.Dial { return dialerFor(servers, 20*time.Second) }

func dialerFor(servers string, connect time.Duration) watch.Dial {
	return func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 40 * time.Second, ConnectTimeout: connect, Seen: seen})
	}
}

func dial(t *testing.T, servers string) *ops.Conn {
	t.Helper()
	return clustertest.Dial(t, servers, 40*time.Second)
}

// candidate stands for election at /e under a name.
type candidate struct {
	c    *ops.Conn
	held chan *recipes.Held
}

func stand(t *testing.T, servers, id string, looker *ops.Conn) *candidate {
	t.Helper()
	k := &candidate{dial(t, servers), make(chan *recipes.Held, 1)}
	before := len(standing(t, looker))
	done := make(chan struct{})
	ctx := t.Context() // ends before the cleanup
	go func() {
		defer close(done)
		h, err := recipes.Acquire(ctx, k.c, "/e", recipes.LockOptions{Kind: recipes.Latch, Data: []byte(id)})
		if err == nil {
			k.held <- h
		} else if ctx.Err() == nil {
			t.Errorf("%s: %v", id, err)
		}
	}()
	t.Cleanup(func() { <-done })
	clustertest.Until(t, id+" stands", func() bool { return len(standing(t, looker)) > before })
	return k
}

// leads waits until it leads.
func (k *candidate) leads(t *testing.T) *recipes.Held {
	t.Helper()
	select {
	case h := <-k.held:
		return h
	case <-time.After(patience):
		t.Fatal("it does not lead")
		return nil
	}
}

func (k *candidate) waits() bool { return len(k.held) == 0 }

func standing(t *testing.T, c *ops.Conn) []recipes.Queued {
	t.Helper()
	queue, err := recipes.Contenders(t.Context(), c, "/e")
	if err != nil {
		t.Fatal(err)
	}
	return queue
}

func current(t *testing.T, c *ops.Conn) string {
	t.Helper()
	l, err := election.Current(t.Context(), c, "/e")
	if err != nil {
		t.Fatal(err)
	}
	if l == nil {
		return "-"
	}
	return l.ID
}

// TestLeaderSurvivesReconnects has three stand for election while the leader of the servers is killed and started
// again, and the next one is paused and resumed, so that they reconnect: the same one leads all
// the time, and no candidate makes a new znode. Then leadership goes on by a release, by a request to resign, and by
// the end of a session, to one after the other.
func TestLeaderSurvivesReconnects(t *testing.T) {
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	looker := dial(t, servers)
	a := stand(t, servers, "a", looker)
	held := a.leads(t)
	b, c := stand(t, servers, "b", looker), stand(t, servers, "c", looker)
	before := standing(t, looker)
	for _, step := range []struct {
		name  string
		do    func(context.Context, []string) (localcluster.Status, error)
		nodes string
	}{
		{"kill", cluster.Kill, "leader"}, {"start", cluster.Start, "all"}, {"pause", cluster.Pause, "leader"}, {"resume", cluster.Resume, "all"},
	} {
		status, err := step.do(t.Context(), []string{step.nodes})
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		for _, conn := range []*ops.Conn{a.c, b.c, c.c, looker} {
			for _, n := range status.Nodes {
				if n.State == "paused" && n.Address == conn.Server() {
					conn.Cut() // or it would wait until it takes the server for dead
				}
			}
			clustertest.Until(t, "all are connected", func() bool { return conn.Sync(t.Context(), "/e") == nil })
		}
		if !b.waits() || !c.waits() || held.Err() != nil {
			t.Fatalf("%s: b waits: %v, c waits: %v, a has lost it: %v", step.name, b.waits(), c.waits(), held.Err())
		}
	}
	if after := standing(t, looker); !reflect.DeepEqual(after, before) {
		t.Errorf("they stand as %+v, before as %+v", after, before)
	}

	// A release.
	if err := held.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	held = b.leads(t)
	if got := current(t, looker); got != "b" || !c.waits() {
		t.Errorf("%s leads, c waits: %v", got, c.waits())
	}
	// A handoff: b goes on until its work has ended.
	term, stop := election.Term(t.Context(), b.c, held.Node())
	defer stop()
	resigned := make(chan error, 1)
	l, err := election.Current(t.Context(), looker, "/e")
	if err != nil {
		t.Fatal(err)
	}
	go func() { resigned <- election.Resign(t.Context(), looker, l, false, false) }()
	select {
	case <-term.Done():
	case <-time.After(patience):
		t.Fatal("b was not asked")
	}
	if !errors.Is(context.Cause(term), election.ErrResign) || !c.waits() || len(resigned) > 0 {
		t.Errorf("%v; c waits: %v", context.Cause(term), c.waits())
	}
	if err := held.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-resigned; err != nil {
		t.Error(err)
	}
	held = c.leads(t)
	// A crash: what is left of the process is its session, until the test ends it.
	d := stand(t, servers, "d", looker)
	if err := c.c.SessionHandle().End(t.Context()); err != nil {
		t.Fatal(err)
	}
	d.leads(t)
	clustertest.Until(t, "c knows", func() bool { return held.Err() != nil })
	if got := current(t, looker); got != "d" {
		t.Errorf("%s leads", got)
	}
}

// TestResignNowAsksFirst: the znode of a leader that listens is not deleted, however long its
// work takes to end. That of a leader that does not listen is.
func TestResignNowAsksFirst(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	looker := dial(t, servers)
	proxy := wiretest.NewProxy(t, servers)
	resign := func() <-chan error {
		l, err := election.Current(t.Context(), looker, "/e")
		if err != nil || l == nil {
			t.Fatal(l, err)
		}
		c, resigned := dial(t, proxy.Addr), make(chan error, 1)
		go func() { resigned <- election.Resign(t.Context(), c, l, true, false) }()
		return resigned
	}

	defer election.SetAnswerTime(patience)()
	a := stand(t, servers, "a", looker)
	held := a.leads(t)
	term, stop := election.Term(t.Context(), a.c, held.Node())
	resigned := resign()
	<-term.Done()
	clustertest.Until(t, "the leader answers", func() bool {
		stat, err := looker.Stat(t.Context(), held.Node())
		return err == nil && stat.Version == 2
	})
	stop()
	if err := held.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-resigned; err != nil || proxy.Counts()[wire.OpDelete] != 0 {
		t.Errorf("a leader that listens: %v, %v", err, proxy.Counts())
	}

	election.SetAnswerTime(50 * time.Millisecond)
	held = stand(t, servers, "b", looker).leads(t)
	if err := <-resign(); err != nil {
		t.Error(err)
	}
	clustertest.Until(t, "the leader that does not listen has lost its znode", func() bool { return held.Err() != nil })
}

// names returns the leaders that Follow yields, "-" for none.
func names(leaders iter.Seq2[*election.Leader, error]) iter.Seq2[string, error] {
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

// TestEveryLeaderIsReported: every leader is reported once, whatever the other candidates do.
func TestEveryLeaderIsReported(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	next, stop := iter.Pull2(names(election.Follow(t.Context(), dialer(servers), "/e", nil)))
	defer stop()
	expect := func(want string) {
		t.Helper()
		if id, err, _ := next(); id != want || err != nil {
			t.Fatalf("%q leads, %v; want %q", id, err, want)
		}
	}
	expect("-")
	a := stand(t, servers, "a", c)
	expect("a")
	b := stand(t, servers, "b", c)
	if err := a.leads(t).Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect("b")
	if err := b.leads(t).Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	expect("-")
}

// TestFollowOutlivesSessions: the end of a session and the absence of all servers do not end Follow, and
// people are told once of the latter.
func TestFollowOutlivesSessions(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 1)
	c := dial(t, servers)
	var session atomic.Pointer[ops.Conn]
	noted := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		connect := 20 * time.Second
		if seen > 0 {
			connect = 3 * time.Second // after which it says that there is no server
		}
		conn, err := dialerFor(servers, connect)(ctx, seen)
		session.Store(conn)
		return conn, err
	}
	told := make(chan string, 100)
	leaders := make(chan string, 100)
	done := make(chan struct{})
	ctx := t.Context() // ends before the cleanup
	go func() {
		defer close(done)
		for id, err := range names(election.Follow(ctx, noted, "/e", func(line string) { told <- line })) {
			leaders <- fmt.Sprint(id, " ", err)
		}
	}()
	t.Cleanup(func() { <-done })
	hear := func(from chan string) string {
		t.Helper()
		select {
		case line := <-from:
			return line
		case <-time.After(patience):
			t.Fatal("nothing is told")
			return ""
		}
	}
	expect := func(want string) {
		t.Helper()
		if got := hear(leaders); got != want {
			t.Fatalf("%q leads, want %q", got, want)
		}
	}
	expect("- <nil>")
	if err := session.Load().SessionHandle().End(t.Context()); err != nil {
		t.Fatal(err)
	}
	stand(t, servers, "a", c)
	expect("a <nil>")
	for len(told) > 0 {
		<-told // a slow machine may have had it wait before
	}
	if _, err := cluster.Kill(t.Context(), []string{"all"}); err != nil {
		t.Fatal(err)
	}
	gone := hear(told)
	if _, err := cluster.Start(t.Context(), []string{"all"}); err != nil {
		t.Fatal(err)
	}
	if back := hear(told); back == gone {
		t.Errorf("told again: %s", back)
	}
	if len(leaders) > 0 {
		t.Errorf("another leader: %s", <-leaders)
	}
}

// TestFollowNamesNoFormerLeader follows an election from a server that has just been resumed, and so is behind the
// others: it has the server catch up before it reads anything, and never names a leader of the
// past.
func TestFollowNamesNoFormerLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const rounds = 5
	cluster, servers := clustertest.Cluster(t, 3)
	list := strings.Split(servers, ",")
	status, err := cluster.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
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
		for _, q := range standing(t, writer) {
			if err := writer.Delete(t.Context(), q.Node, ops.Any); err != nil {
				t.Fatal(err)
			}
		}
		_, err := writer.Create(t.Context(), "/e/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-latch-", []byte(id), ops.CreateOptions{Sequential: true, Parents: true})
		if err != nil {
			t.Fatal(err)
		}
	}
	for round := range rounds {
		elect(fmt.Sprintf("old %d", round))
		if _, err := cluster.Pause(t.Context(), node); err != nil {
			t.Fatal(err)
		}
		elect(fmt.Sprintf("new %d", round))
		p := wiretest.NewProxy(t, list[behind])
		p.Hold()
		told := make(chan string, 1)
		go func() {
			for id, err := range names(election.Follow(t.Context(), dialer(p.Addr), "/e", nil)) {
				told <- fmt.Sprint(id, " ", err)
				return
			}
		}()
		if _, err := cluster.Resume(t.Context(), node); err != nil {
			t.Fatal(err)
		}
		clustertest.Until(t, "it asks for something", func() bool { return len(p.Peek()) > 0 })
		if asked := p.Peek(); asked[wire.OpSync] != 1 || len(asked) != 1 {
			t.Errorf("before the server has caught up it asks for %v", asked)
		}
		p.Release()
		select {
		case got := <-told:
			if want := fmt.Sprintf("new %d <nil>", round); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		case <-time.After(patience):
			t.Fatal("no leader was reported")
		}
	}
}

func TestTermEndsWhenLeadershipIsLost(t *testing.T) {
	for _, loss := range []string{"deleted", "expired"} {
		t.Run(loss, func(t *testing.T) {
			ensemble := clustertest.New(t)
			proxy, other := ensemble.Proxy(), ensemble.Connect()
			leader := stand(t, proxy.Servers(), "a", other)
			held := leader.leads(t)
			term, stop := election.Term(t.Context(), leader.c, held.Node())
			defer stop()
			if loss == "expired" {
				proxy.Fault("expire sync once")
				_ = leader.c.Sync(t.Context(), "/") // fires the rule
			} else if err := other.Delete(t.Context(), held.Node(), ops.Any); err != nil {
				t.Fatal(err)
			}
			clustertest.Until(t, "the term ends", func() bool { return term.Err() != nil })
			if cause := context.Cause(term); !errors.Is(cause, runner.ErrNoLease) {
				t.Errorf("the term ended with %v, want %v", cause, runner.ErrNoLease)
			}
		})
	}
}
