//go:build unix

package recipes_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// underLock runs a command under a lock that ends, with status 0, when end is closed.
type underLock struct {
	end     io.Closer
	outcome runner.Outcome
	err     error
	done    chan struct{}
}

func runUnderLock(t *testing.T, servers, path string, timeout time.Duration, terms recipes.Terms) *underLock {
	t.Helper()
	in, end := io.Pipe()
	r, w := io.Pipe()
	u := &underLock{end: end, done: make(chan struct{})}
	c := dial(t, servers, timeout)
	ctx := t.Context() // canceled before Cleanup
	go func() {
		defer close(u.done)
		u.outcome, u.err = recipes.RunLocked(ctx, c, path, recipes.LockOptions{Terms: terms, OnMessage: func(line string) { t.Log(line) }},
			runner.Command{Argv: []string{"sh", "-c", "echo runs; cat"}, Stdin: in, Stdout: w})
		_ = w.Close()
	}()
	t.Cleanup(func() { _ = r.Close(); _ = end.Close(); <-u.done })
	if _, err := io.ReadFull(r, make([]byte, len("runs\n"))); err != nil {
		t.Fatal(err)
	}
	return u
}

// ends waits for the end of RunLocked.
func (u *underLock) ends(t *testing.T) {
	t.Helper()
	select {
	case <-u.done:
	case <-time.After(patience):
		t.Fatal("it does not end")
	}
	if u.outcome != (runner.Outcome{}) {
		t.Errorf("%+v", u.outcome)
	}
}

func do(t *testing.T, f func(context.Context, []string) (localcluster.Status, error)) {
	t.Helper()
	if _, err := f(t.Context(), []string{"all"}); err != nil {
		t.Fatal(err)
	}
}

// TestServersDieAsTheCommandSucceeds: the caller learns how the command has ended, though no server is left to release the lock or to record the success.
func TestServersDieAsTheCommandSucceeds(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	plain := runUnderLock(t, servers, "/plain", 40*time.Second, recipes.Terms{})
	do(t, cluster.Kill)
	_ = plain.end.Close()
	plain.ends(t)
	if plain.err != nil {
		t.Error(plain.err)
	}
	do(t, cluster.Start)
	once := runUnderLock(t, servers, "/once", 10*time.Second, recipes.Terms{OncePer: time.Hour})
	do(t, cluster.Kill)
	_ = once.end.Close()
	once.ends(t)
	if !errors.Is(once.err, ops.ErrOutcomeUnknown) {
		t.Errorf("the success was not recorded: %v", once.err)
	}
}

// TestSuccessIsRecordedByServersThatReturn: a job that has succeeded while the servers were
// away does not run again.
func TestSuccessIsRecordedByServersThatReturn(t *testing.T) {
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 3)
	once := recipes.Terms{OncePer: time.Hour}
	u := runUnderLock(t, servers, "/l", 40*time.Second, once)
	do(t, cluster.Kill)
	_ = u.end.Close()
	do(t, cluster.Start)
	u.ends(t)
	if u.err != nil {
		t.Error(u.err)
	}
	_, err := recipes.RunLocked(t.Context(), dial(t, servers), "/l", recipes.LockOptions{Terms: once}, runner.Command{Argv: []string{"true"}})
	if !errors.Is(err, recipes.ErrDone) {
		t.Errorf("the job would run again: %v", err)
	}
}

// TestLostLockDelaysNobody: a holder that is cut off returns soon after its command has ended,
// and not only when its session would be over: the next holder can be started elsewhere.
func TestLostLockDelaysNobody(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	u := runUnderLock(t, p.Addr, "/l", 12*time.Second, recipes.Terms{})
	other := dial(t, s)
	nodes := queue(t, other, "/l")
	if len(nodes) != 1 {
		t.Fatalf("queue: %v", nodes)
	}
	_, ok, expired, err := other.ExistsW(t.Context(), nodes[0])
	if err != nil || !ok {
		t.Fatal(ok, err)
	}
	p.Close()
	p.Mute()
	select {
	case <-u.done:
	case ev := <-expired:
		t.Errorf("%v, and the holder has not returned", ev)
		<-u.done
	}
	if !u.outcome.Lost || u.err != nil {
		t.Errorf("%+v %v", u.outcome, u.err)
	}
}
