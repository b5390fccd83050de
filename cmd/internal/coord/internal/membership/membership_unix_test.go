//go:build unix

package membership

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

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/runner"
)

func newMembership(servers string, messages chan<- string) Membership {
	return Membership{
		Path:      "/g",
		Member:    group.Member{ID: "m", OnMessage: func(line string) { messages <- line }, Joined: func(*ops.Conn) { messages <- "joined" }},
		OnSession: func(*ops.Conn) {},
		Sessions: &session.Loop[*ops.Conn]{Dial: func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
			return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout})
		}},
	}
}

func awaitLine(t *testing.T, messages <-chan string, text string) {
	t.Helper()
	for {
		select {
		case line := <-messages:
			if strings.Contains(line, text) {
				return
			}
		case <-time.After(testwait.Timeout):
			t.Fatalf("timed out waiting for the message %q", text)
		}
	}
}

// untilFile returns a command that waits for file to exist and then exits with code 3.
func untilFile(file string) runner.Command {
	return runner.Command{Argv: []string{"sh", "-c", `until [ -e "$0" ]; do sleep 0.05; done; exit 3`, file}, IgnoreSignals: true, NoGuard: true}
}

// occupy creates a persistent znode at the member's path, which prevents the member from joining.
var occupy = ops.CreateOp("/g/m", nil, ops.CreateOptions{})

func TestGroupMemberRejoinsAfterConflictingZnodeIsDeleted(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, messages, stopFile := testzk.Dial(t, servers), make(chan string, 100), filepath.Join(t.TempDir(), "over")

	var wg sync.WaitGroup
	wg.Go(func() {
		out, err := newMembership(servers, messages).Run(t.Context(), untilFile(stopFile))
		assert.NoError(t, err, "Run")
		assert.Equal(t, 3, out.Code, "exit code of the command")
	})
	t.Cleanup(wg.Wait)
	awaitLine(t, messages, "joined")

	must.Get(c.Multi(t.Context(), []ops.Op{ops.DeleteOp("/g/m", ops.Any), occupy}))(t)
	awaitLine(t, messages, "m is not in the group, and keeps trying to join")

	require.NoError(t, c.Delete(t.Context(), "/g/m", ops.Any))
	awaitLine(t, messages, "m is in the group again")

	require.NoError(t, os.WriteFile(stopFile, nil, 0o600))
	wg.Wait()
	_, exists, err := c.Exists(t.Context(), "/g/m")
	require.NoError(t, err)
	assert.False(t, exists, "the member's znode should be deleted after its command exits")
}

func TestWrappedCommandIsStoppedIfJoiningGroupFails(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	must.Get(testzk.Dial(t, servers).Multi(t.Context(), []ops.Op{ops.CreateOp("/g", nil, ops.CreateOptions{}), occupy}))(t)
	for _, health := range []func(context.Context) error{nil, func(context.Context) error { return nil }} {
		m := newMembership(servers, make(chan string, 100))
		m.Member.Health, m.Member.Every = health, time.Second
		_, err := m.Run(t.Context(), untilFile(filepath.Join(t.TempDir(), "never")))
		assert.ErrorIs(t, err, recipes.ErrBadData, "Run (with health check: %t)", health != nil)
	}
}

func TestHealthCheckErrorDescribesFailure(t *testing.T) {
	t.Parallel()
	assert.EqualError(t, HealthCheck("exit 2", nil, true, time.Hour)(t.Context()), `"exit 2" exited with 2`, "failing health check")
	assert.ErrorContains(t, HealthCheck("exec sleep 60", nil, true, 50*time.Millisecond)(t.Context()), "longer than 50ms", "hanging health check")
}
