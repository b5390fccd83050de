package main

import (
	"context"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// goBlocks returns the Go code blocks of a Markdown page.
func goBlocks(t *testing.T, file string) []string {
	t.Helper()
	page := string(must.Get(os.ReadFile(file))(t))

	var blocks []string
	for _, match := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, match[1])
	}
	require.NotEmpty(t, blocks, "Go code blocks in %s", file)
	return blocks
}

func TestREADMEShowsAPartOfTheProgram(t *testing.T) {
	// The README shows statements without the indentation of their function.
	source := strings.ReplaceAll(string(must.Get(os.ReadFile("main.go"))(t)), "\n\t", "\n")
	for _, block := range goBlocks(t, "../../../README.md") {
		assert.Contains(t, source, block, "the Go code in README.md must be a part of main.go")
	}
}

func TestGuideShowsTheProgramUpToMain(t *testing.T) {
	blocks := goBlocks(t, "../../../docs/guides/go.md")

	source := string(must.Get(os.ReadFile("main.go"))(t))
	_, afterImports, _ := strings.Cut(source, "\n)\n\n")
	beforeMain, _, _ := strings.Cut(afterImports, "\nfunc main()")
	assert.Equal(t, beforeMain, strings.Join(blocks, "\n"), "the Go code in docs/guides/go.md must match main.go")
}

func TestServiceRecoversFromSessionExpiry(t *testing.T) {
	testkind.Embedded(t, "it expires a session")
	t.Parallel()
	ensemble := clustertest.New(t)
	conn, cfg := ensemble.Connect(), configOf(ensemble)
	stop := start(t, func(ctx context.Context) error { return service{"web1:80"}.run(ctx, cfg) })

	var session int64
	expectService := func() {
		previous := session
		testwait.Until(t, "the service leads and is registered on a new session", func() bool {
			session = ownerOfFirstChild(t, conn, "/services/billing")
			return session != 0 && session != previous && session == ownerOfFirstChild(t, conn, "/leaders/billing")
		})
		push(t, conn, "order")
		testwait.Until(t, "the service consumes the item", func() bool {
			return len(clustertest.Children(t, conn, "/queues/orders/entries")) == 0
		})
	}

	expectService()
	ensemble.Expire(session)
	expectService()

	stop()
	for _, path := range []string{"/services/billing", "/leaders/billing", "/locks/ledger", "/queues/orders/idle"} {
		assert.Zero(t, ownerOfFirstChild(t, conn, path), "session with a znode in %s after the shutdown", path)
	}
}

func TestWithLockStopsWorkWhenTheLockIsLost(t *testing.T) {
	testkind.Embedded(t, "it expires a session")
	t.Parallel()
	ensemble := clustertest.New(t)
	conn, other := ensemble.Connect(), ensemble.Connect()

	err := withLock(t.Context(), conn, func(ctx context.Context) error {
		ensemble.Expire(conn.SessionID())
		testwait.Until(t, "the work is canceled", func() bool { return ctx.Err() != nil })

		// Ignore the cancellation, as a process that was paused would.
		_, err := other.Create(context.WithoutCancel(ctx), "/late", nil, ops.CreateOptions{})
		return err
	})
	assert.ErrorIs(t, err, ops.ErrFenced, "write after the loss of the lock")
}

func TestWithLockReportsALostLockEvenIfWorkDoesNot(t *testing.T) {
	t.Parallel()
	conn := clustertest.New(t).Connect()

	err := withLock(t.Context(), conn, func(ctx context.Context) error {
		_, err := conn.Remove(t.Context(), "/locks/ledger", ops.RemoveOptions{Recursive: true})
		assert.NoError(t, err, "deleting the lock")
		<-ctx.Done()
		return nil
	})
	assert.ErrorIs(t, err, lease.ErrDeleted, "result after the loss of the lock")
}

func TestServiceCampaignsAgainAfterResigning(t *testing.T) {
	t.Parallel()
	ensemble := clustertest.New(t)
	conn := ensemble.Connect()
	start(t, func(ctx context.Context) error { return service{"web1:80"}.run(ctx, configOf(ensemble)) })

	var leader *election.Leader
	awaitTerm := func() {
		previous := leader
		testwait.Until(t, "a new term begins", func() bool {
			leader, _ = election.Current(t.Context(), conn, "/leaders/billing")
			return leader != nil && (previous == nil || leader.Node != previous.Node)
		})
	}
	awaitTerm()
	session := ownerOfFirstChild(t, conn, "/leaders/billing")

	require.NoError(t, election.Resign(t.Context(), conn, leader, false, false), "ask the leader to resign")
	awaitTerm()
	assert.Equal(t, session, ownerOfFirstChild(t, conn, "/leaders/billing"), "session of the second term")
}

func TestProcessRecordsTheOutcomeOfAnItem(t *testing.T) {
	t.Parallel()
	conn := clustertest.New(t).Connect()
	count := func(dir string) int { return len(clustertest.Children(t, conn, "/queues/orders/"+dir)) }
	consumer := push(t, conn, "succeeds").NewConsumer()
	defer consumer.Close()
	next := func() *queue.Item { return must.Get(consumer.TryNext(t.Context()))(t) }

	require.NoError(t, process(t.Context(), conn, next()), "process an item that succeeds")
	assert.Zero(t, count("entries"), "items after a success")

	push(t, conn, "crashes")
	for range 3 {
		require.NoError(t, next().Retry(t.Context(), 0), "use up an attempt")
	}
	require.NoError(t, process(t.Context(), conn, next()), "process an item without attempts left")
	assert.Equal(t, 1, count("dead"), "dead letters after too many attempts")

	// The work fails, because its lock's path cannot have children.
	must.Get(conn.Remove(t.Context(), "/locks", ops.RemoveOptions{Recursive: true}))(t)
	must.Get(conn.Create(t.Context(), "/locks", nil, ops.CreateOptions{Ephemeral: true}))(t)
	push(t, conn, "fails")
	require.NoError(t, process(t.Context(), conn, next()), "process an item that fails")
	assert.Equal(t, 1, count("delayed"), "delayed items after a failure")
}

func configOf(ensemble *clustertest.Ensemble) ops.Config {
	return ops.Config{Servers: ensemble.Addresses(), ConnectTimeout: testwait.Timeout}
}

// start runs f in a goroutine until stop is called or the test finishes. f must not return earlier.
func start(t *testing.T, f func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		err := f(ctx)
		if ctx.Err() == nil {
			t.Errorf("the example returned before it was stopped: %v", err)
		}
	})

	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func push(t *testing.T, conn *ops.Conn, item string) *queue.Queue {
	q := must.Get(queue.Open(conn, queue.Place{Path: "/queues/orders"}))(t)
	must.Get(q.Push(t.Context(), [][]byte{[]byte(item)}, queue.PushOptions{}))(t)
	return q
}

// ownerOfFirstChild returns the session that owns the first ephemeral child of path, or 0 if there is none.
func ownerOfFirstChild(t *testing.T, conn *ops.Conn, path string) int64 {
	for _, name := range clustertest.Children(t, conn, path) {
		stat, exists, err := conn.Exists(t.Context(), ops.Join(path, name))
		require.NoError(t, err, "read the owner of %s in %s", name, path)
		if exists && stat.EphemeralOwner != 0 {
			return stat.EphemeralOwner
		}
	}
	return 0
}
