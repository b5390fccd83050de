//go:build unix

package holding

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// user records what a client says, and its last session.
type user struct {
	mu    sync.Mutex
	lines []string
	conn  *ops.Conn
}

func (u *user) hear(line string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.lines = append(u.lines, line)
}

func (u *user) count(text string) int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return strings.Count(strings.Join(u.lines, "\n"), text)
}

func (u *user) client(servers string) Client {
	sessions := &target.Sessions{WaitLeft: func(d time.Duration) time.Duration { return d }}
	sessions.Dial = func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
		conn, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ",")})
		u.mu.Lock()
		defer u.mu.Unlock()
		u.conn = conn
		return conn, err
	}
	return Client{Sessions: sessions, Notice: u.hear, OnEvent: func(event, path string) { u.hear(event + " " + path) }}
}

func (u *user) endSession(t *testing.T) {
	t.Helper()
	u.mu.Lock()
	ticket := u.conn.SessionHandle()
	u.mu.Unlock()
	if err := ticket.End(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func shell(script string, args ...string) runner.Command {
	return runner.Command{Argv: append([]string{"sh", "-c", script, "sh"}, args...), IgnoreSignals: true, NoGuard: true}
}

func holdLock(t *testing.T, servers string) *recipes.Held {
	t.Helper()
	held, err := recipes.Acquire(t.Context(), clustertest.Dial(t, servers), "/l", recipes.LockOptions{Data: []byte("other")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(held.Stop)
	return held
}

func TestOnlyAResourceThatOthersHoldIsAConflict(t *testing.T) {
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
		res, err := r.Run(t.Context(), new(user).client(servers), shell("exec sleep 60"))
		if !errors.Is(err, c.want) || res.IsConflict(err) != c.conflict {
			t.Errorf("%s: %+v, %v", name, res, err)
		}
	}
}

func TestWaiterQueuesAgainAfterALostSession(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	held := holdLock(t, servers)
	var (
		u   user
		wg  sync.WaitGroup
		res Result
		err error
	)
	wg.Go(func() {
		r := Request{Resource: Lock(), Paths: []string{"/l"}, Verbose: true}
		res, err = r.Run(t.Context(), u.client(servers), shell("exit 3"))
	})
	const place = "/l: 1st in line behind other"
	clustertest.Until(t, "it waits", func() bool { return u.count(place) == 1 })
	u.endSession(t)
	clustertest.Until(t, "it waits again", func() bool { return u.count(place) == 2 })
	if err := held.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	if want := []string{"waiting /l", place, place, "released /l"}; err != nil || res.Code != 3 || !res.WasHeld || !slices.Equal(u.lines, want) {
		t.Errorf("%+v, %v, after %q", res, err, u.lines)
	}
}

func TestCandidateRejoinsAfterALossUntilItIsSignalled(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	file := filepath.Join(t.TempDir(), "log")
	log := func() string { text, _ := os.ReadFile(file); return string(text) }
	onLost := shell(`echo "lost $ZOOCTL_LOCK_PATH" >> "$1"`, file)
	k := Candidate{Rejoin: true, OnLost: &onLost, WasSignalled: func() bool { return strings.Count(log(), "led") == 2 }}
	var (
		u   user
		wg  sync.WaitGroup
		err error
	)
	wg.Go(func() {
		r := Request{LockOptions: recipes.LockOptions{Kind: recipes.Latch}, Resource: Leadership(), Paths: []string{"/e"}}
		_, err = k.Run(t.Context(), u.client(servers), &r, shell(`echo led >> "$1"; grep -q lost "$1" || exec sleep 60`, file))
	})
	clustertest.Until(t, "it leads", func() bool { return log() != "" })
	u.endSession(t)
	wg.Wait()
	if err != nil || log() != "led\nlost /e\nled\n" || u.count("rejoining the election") != 1 {
		t.Errorf("%v, with the log %q, after %q", err, log(), u.lines)
	}
}

func TestOrdinals(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]string{1: "1st", 2: "2nd", 3: "3rd", 4: "4th", 11: "11th", 22: "22nd", 113: "113th"} {
		if got := ordinal(n); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
