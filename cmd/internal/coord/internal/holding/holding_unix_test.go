//go:build unix

package holding

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// recorder collects the notices and events that a Client reports. It keeps the Client's latest connection, so that a
// test can close the session.
type recorder struct {
	mu    sync.Mutex
	lines []string
	conn  *ops.Conn
}

func (rec *recorder) record(line string) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.lines = append(rec.lines, line)
}

func (rec *recorder) count(text string) int {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return strings.Count(strings.Join(rec.lines, "\n"), text)
}

func (rec *recorder) client(servers string) Client {
	sessions := &target.Sessions{WaitLeft: func(d time.Duration) time.Duration { return d }}
	sessions.Dial = func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
		conn, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout})
		rec.mu.Lock()
		defer rec.mu.Unlock()
		rec.conn = conn
		return conn, err
	}
	return Client{Sessions: sessions, Notice: rec.record, OnEvent: func(event, path string) { rec.record(event + " " + path) }}
}

func (rec *recorder) closeSession(t *testing.T) {
	t.Helper()
	rec.mu.Lock()
	handle := rec.conn.SessionHandle()
	rec.mu.Unlock()
	require.NoError(t, handle.End(t.Context()))
}

func shell(script string, args ...string) runner.Command {
	return runner.Command{Argv: append([]string{"sh", "-c", script, "sh"}, args...), IgnoreSignals: true, NoGuard: true}
}

func holdLock(t *testing.T, servers string) *recipes.Held {
	t.Helper()
	held, err := recipes.Acquire(t.Context(), testzk.Dial(t, servers), "/l", recipes.LockOptions{Data: []byte("other")})
	require.NoError(t, err)
	t.Cleanup(held.Stop)
	return held
}

func TestIsConflictReturnsTrueOnlyIfAnotherClientHoldsLock(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	holdLock(t, servers)

	for name, c := range map[string]struct {
		path     string
		opts     recipes.LockOptions
		want     error
		conflict bool
	}{
		"try":      {"/l", recipes.LockOptions{Try: true}, recipes.ErrBusy, true},
		"wait":     {"/l", recipes.LockOptions{Wait: 50 * time.Millisecond}, recipes.ErrWaitTimeout, true},
		"max hold": {"/free", recipes.LockOptions{Terms: recipes.Terms{MaxHold: 50 * time.Millisecond}}, recipes.ErrHeldLong, false},
	} {
		r := Request{LockOptions: c.opts, Resource: Lock(), Paths: []string{c.path}}
		res, err := r.Run(t.Context(), new(recorder).client(servers), shell("exec sleep 60"))
		assert.ErrorIs(t, err, c.want, "%s: Run", name)
		assert.Equal(t, c.conflict, res.IsConflict(err), "%s: IsConflict(%v) of %+v", name, err, res)
	}
}

func TestWaitingClientRejoinsLockQueueAfterLosingItsSession(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	held := holdLock(t, servers)

	var (
		rec recorder
		wg  sync.WaitGroup
		res Result
		err error
	)
	var asked time.Time
	wg.Go(func() {
		r := Request{Resource: Lock(), Paths: []string{"/l"}, Verbose: true}
		r.Resource.acquire = func(ctx context.Context, c *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Held, error) {
			asked = opts.Terms.Asked
			return recipes.AcquireAll(ctx, c, paths, opts)
		}
		res, err = r.Run(t.Context(), rec.client(servers), shell("exit 3"))
	})

	const place = "/l: 1st in line behind other"
	testwait.Until(t, "the client waits for the lock", func() bool { return rec.count(place) == 1 })
	lostAt := time.Now()
	rec.closeSession(t)
	testwait.Until(t, "the client waits for the lock again", func() bool { return rec.count(place) == 2 })

	require.NoError(t, held.Release(t.Context()))
	wg.Wait()
	require.NoError(t, err, "Run")
	assert.Equal(t, 3, res.Code, "exit code of the command")
	assert.True(t, res.WasHeld, "Result.WasHeld")
	assert.WithinRange(t, asked, lostAt.Add(-time.Hour), lostAt, "request time for --once-per on the second session")
	assert.Equal(t, []string{"waiting /l", place, place, "released /l"}, rec.lines, "messages")
}

func TestLeaderRejoinsElectionAfterLosingItsSession(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	file := filepath.Join(t.TempDir(), "log")
	log := func() string { text, _ := os.ReadFile(file); return string(text) }
	onLost := shell(`echo "lost $ZOOCTL_LOCK_PATH" >> "$1"`, file)
	k := Candidate{Rejoin: true, OnLost: &onLost, WasSignalled: func() bool { return strings.Count(log(), "led") == 2 }}

	var (
		rec recorder
		wg  sync.WaitGroup
		err error
	)
	wg.Go(func() {
		r := Request{Kind: recipes.Latch, Resource: Leadership(), Paths: []string{"/e"}}
		_, err = k.Run(t.Context(), rec.client(servers), &r, shell(`echo led >> "$1"; grep -q lost "$1" || exec sleep 60`, file))
	})

	testwait.Until(t, "the candidate becomes the leader", func() bool { return log() != "" })
	rec.closeSession(t)
	wg.Wait()

	assert.NoError(t, err, "Run")
	assert.Equal(t, "led\nlost /e\nled\n", log(), "log written by the command and the OnLost hook")
	assert.Equal(t, 1, rec.count("rejoining the election"), "number of rejoin notices in %q", rec.lines)
}

func TestOrdinalAppendsEnglishSuffixToNumber(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{1: "1st", 2: "2nd", 3: "3rd", 4: "4th", 11: "11th", 22: "22nd", 113: "113th"} {
		assert.Equal(t, want, ordinal(n), "ordinal(%d)", n)
	}
}
