package group_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/group"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// stay keeps m in the group /g, until leave is called or the test ends.
type stay struct {
	joined chan *ops.Conn
	done   chan error
	leave  context.CancelFunc
}

func begin(t *testing.T, c *ops.Conn, m *group.Member) *stay {
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	s := &stay{joined: make(chan *ops.Conn, 100), done: make(chan error, 1), leave: cancel}
	m.Joined = func(c *ops.Conn) { s.joined <- c }
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.done <- m.Stay(ctx, c, "/g")
	}()
	t.Cleanup(func() { cancel(); <-ended })
	return s
}

func (s *stay) in(t *testing.T) {
	t.Helper()
	select {
	case <-s.joined:
	case err := <-s.done:
		t.Fatalf("does not join: %v", err)
	}
}

func owner(t *testing.T, c *ops.Conn, id string) int64 {
	t.Helper()
	if err := c.Sync(t.Context(), "/g"); err != nil {
		t.Fatal(err)
	}
	stat, _, err := c.Exists(t.Context(), "/g/"+id)
	if err != nil {
		t.Fatal(err)
	}
	return stat.EphemeralOwner
}

// TestRestartWithTheSameID: a member that crashes and starts again joins when the znode of its
// first session is gone.
func TestRestartWithTheSameID(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 3)
	other, crashed, c := clustertest.Dial(t, s), clustertest.Dial(t, s), clustertest.Dial(t, s)
	if _, err := crashed.Create(t.Context(), "/g/a", nil, ops.CreateOptions{Ephemeral: true, Parents: true}); err != nil {
		t.Fatal(err)
	}
	unique := &group.Member{ID: "a", Unique: true}
	if err := unique.Stay(t.Context(), other, "/g"); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("there is another: %v", err)
	}
	told := make(chan string, 10)
	again := begin(t, c, &group.Member{ID: "a", OnMessage: func(line string) { told <- line }})
	if line := <-told; !strings.Contains(line, "already") {
		t.Errorf("%q", line)
	}
	if got := owner(t, other, "a"); got != crashed.SessionID() {
		t.Errorf("the znode is of session %x", got)
	}
	if err := crashed.Close(); err != nil {
		t.Fatal(err)
	}
	again.in(t)
	if got := owner(t, other, "a"); got != c.SessionID() {
		t.Errorf("the znode is of session %x", got)
	}
	again.leave()
	if err := <-again.done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if got := owner(t, other, "a"); got != 0 {
		t.Errorf("it has not left: session %x", got)
	}
}

// TestDeletedMemberJoinsAgain: a member whose znode is deleted, or replaced, is on the list again.
func TestDeletedMemberJoinsAgain(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 3)
	other, c := clustertest.Dial(t, s), clustertest.Dial(t, s)
	m := begin(t, c, &group.Member{ID: "a"})
	for range 3 {
		m.in(t)
		if err := other.Delete(t.Context(), "/g/a", ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	m.in(t)
	if got := owner(t, other, "a"); got != c.SessionID() {
		t.Errorf("the znode is of session %x", got)
	}
}

// TestSessionLost: nothing is made for a session that is over, and the member joins with
// the next.
func TestSessionLost(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 3)
	other, c := clustertest.Dial(t, s), clustertest.Dial(t, s)
	m := begin(t, c, &group.Member{ID: "a"})
	m.in(t)
	clustertest.Until(t, "the client knows", func() bool {
		if err := c.SessionHandle().End(t.Context()); err != nil {
			t.Fatal(err)
		}
		return c.Err() != nil
	})
	if err := <-m.done; !errors.Is(err, ops.ErrSessionExpired) {
		t.Errorf("%v", err)
	}
	if got := owner(t, other, "a"); got != 0 {
		t.Errorf("the znode is of session %x", got)
	}
	begin(t, clustertest.Dial(t, s), &group.Member{ID: "a"}).in(t)
}

// TestOnlyHealthyMembersAreInTheGroup: a member is in the group only while it is healthy.
func TestOnlyHealthyMembersAreInTheGroup(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	other := clustertest.Dial(t, s)
	var well atomic.Bool
	m := begin(t, clustertest.Dial(t, s), &group.Member{ID: "a", Every: time.Millisecond, Health: func(context.Context) error {
		if !well.Load() {
			return errors.New("ill")
		}
		return nil
	}})
	for range 3 {
		if _, err := group.Gather(t.Context(), other, "/g", 1, true); !errors.Is(err, recipes.ErrBusy) {
			t.Errorf("there is a member: %v", err)
		}
		well.Store(true)
		m.in(t)
		if n, err := group.Gather(t.Context(), other, "/g", 1, false); err != nil || n != 1 {
			t.Errorf("%d: %v", n, err)
		}
		well.Store(false)
		clustertest.Until(t, "it is off the list", func() bool { return owner(t, other, "a") == 0 })
	}
}

// TestChangesAreReportedAcrossSessions: all changes of a group are reported, though the session is lost again and again.
func TestChangesAreReportedAcrossSessions(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	other := clustertest.Dial(t, s)
	begin(t, clustertest.Dial(t, s), &group.Member{ID: "a", Data: []byte("1")}).in(t)
	var last atomic.Pointer[ops.Conn]
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(s, ","), SessionTimeout: 30 * time.Second, Seen: seen})
		last.Store(c)
		return c, err
	}
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	want := []string{"created a 1", "created b 2", "changed a 3", "deleted b"}
	var got []string
	var b *stay
	for c, err := range group.Follow(ctx, dial, "/g", nil) {
		if err != nil {
			t.Fatalf("after %q: %v", got, err)
		}
		says := string(c.Kind) + " " + c.ID
		if c.Kind != watch.Deleted {
			says += " " + string(c.Data)
		}
		got = append(got, says)
		if err := last.Load().SessionHandle().End(ctx); err != nil { // each change comes after a lost session
			t.Fatal(err)
		}
		switch len(got) {
		case 1:
			b = begin(t, clustertest.Dial(t, s), &group.Member{ID: "b", Data: []byte("2")})
		case 2:
			if _, err := other.Set(ctx, "/g/a", []byte("3"), ops.Any); err != nil {
				t.Fatal(err)
			}
		case 3:
			b.leave()
		case 4:
			cancel()
		}
		if len(got) == len(want) {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestMemberNeedsNoIDAndNoInterval(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	s := begin(t, c, &group.Member{Health: func(context.Context) error { return nil }})
	s.in(t)
	if got := owner(t, c, recipes.Who()); got != c.SessionID() {
		t.Errorf("the member belongs to the session %x", got)
	}
	s.leave()
	if err := <-s.done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
