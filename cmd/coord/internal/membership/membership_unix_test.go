//go:build unix

package membership

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newMembership(servers string, said chan<- string) Membership {
	return Membership{
		Path:      "/g",
		Member:    group.Member{ID: "m", OnMessage: func(line string) { said <- line }, Joined: func(*ops.Conn) { said <- "joined" }},
		OnSession: func(*ops.Conn) {},
		Sessions: &session.Loop[*ops.Conn]{Dial: func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
			return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ",")})
		}},
	}
}

func awaitLine(t *testing.T, said <-chan string, text string) {
	t.Helper()
	for {
		select {
		case line := <-said:
			if strings.Contains(line, text) {
				return
			}
		case <-time.After(clustertest.Patience):
			t.Fatalf("the member has not said %q", text)
		}
	}
}

// untilFile is a command that exits with 3 when a file exists.
func untilFile(file string) runner.Command {
	return runner.Command{Argv: []string{"sh", "-c", `until [ -e "$0" ]; do sleep 0.05; done; exit 3`, file}, IgnoreSignals: true, NoGuard: true}
}

// occupy puts a znode that is no member in the member's place.
var occupy = ops.CreateOp("/g/m", nil, ops.CreateOptions{})

func TestRefusedMemberSaysWhyAndJoinsWhenItCan(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, said, over := clustertest.Dial(t, servers), make(chan string, 100), filepath.Join(t.TempDir(), "over")
	var wg sync.WaitGroup
	wg.Go(func() {
		if out, err := newMembership(servers, said).Run(t.Context(), untilFile(over)); err != nil || out.Code != 3 {
			t.Errorf("%+v, %v", out, err)
		}
	})
	t.Cleanup(wg.Wait)
	awaitLine(t, said, "joined")
	if _, err := c.Multi(t.Context(), []ops.Op{ops.DeleteOp("/g/m", ops.Any), occupy}); err != nil {
		t.Fatal(err)
	}
	awaitLine(t, said, "m is not in the group, and keeps trying to join")
	if err := c.Delete(t.Context(), "/g/m", ops.Any); err != nil {
		t.Fatal(err)
	}
	awaitLine(t, said, "m is in the group again")
	if err := os.WriteFile(over, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	if _, there, err := c.Exists(t.Context(), "/g/m"); there || err != nil {
		t.Errorf("the member is there after its command: %v, %v", there, err)
	}
}

func TestCommandOfAMemberThatNeverJoinsIsEnded(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	if _, err := clustertest.Dial(t, servers).Multi(t.Context(), []ops.Op{ops.CreateOp("/g", nil, ops.CreateOptions{}), occupy}); err != nil {
		t.Fatal(err)
	}
	for _, health := range []func(context.Context) error{nil, func(context.Context) error { return nil }} {
		m := newMembership(servers, make(chan string, 100))
		m.Member.Health, m.Member.Every = health, time.Second
		if _, err := m.Run(t.Context(), untilFile(filepath.Join(t.TempDir(), "never"))); !errors.Is(err, recipes.ErrBadData) {
			t.Errorf("with a health check: %v: %v", health != nil, err)
		}
	}
}

func TestHealthCheckNamesItsFailure(t *testing.T) {
	t.Parallel()
	if err := HealthCheck("exit 2", nil, true, time.Hour)(t.Context()); err == nil || err.Error() != `"exit 2" exited with 2` {
		t.Error(err)
	}
	if err := HealthCheck("exec sleep 60", nil, true, 50*time.Millisecond)(t.Context()); err == nil || !strings.Contains(err.Error(), "longer than 50ms") {
		t.Error(err)
	}
}
