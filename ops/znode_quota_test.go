package ops_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func createWithQuota(t *testing.T, c *ops.Conn, path string) {
	t.Helper()
	must.Get(c.Create(t.Context(), path, nil, ops.CreateOptions{}))(t)
	quota := ops.Quota{Path: path, SoftZnodes: 5, SoftBytes: -1, HardZnodes: -1, HardBytes: -1}
	require.NoError(t, c.SetQuota(t.Context(), quota))
}

func TestSetQuotaReplacesTheLimitsOfAnInterruptedCall(t *testing.T) {
	t.Parallel()

	c := dial(t, clustertest.Start(t, 1))
	must.Get(c.Create(t.Context(), "/zookeeper/quota/half/zookeeper_limits", []byte("count=1,bytes=-1"), ops.CreateOptions{Parents: true}))(t)
	createWithQuota(t, c, "/half")

	want := []ops.Quota{{Path: "/half", Znodes: 1, SoftZnodes: 5, SoftBytes: -1, HardZnodes: -1, HardBytes: -1}}
	assert.Equal(t, want, must.Get(c.Quotas(t.Context(), "/half"))(t), "quotas")
	assert.NoError(t, c.RemoveQuota(t.Context(), "/half"), "RemoveQuota")
}

func TestInterruptedRemoveQuotaChangesNothingOrFinishes(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	servers, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, servers)
	createWithQuota(t, c, "/limited")

	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	assert.ErrorIs(t, c.RemoveQuota(cancelled, "/limited"), context.Canceled, "RemoveQuota, interrupted before it starts")
	assert.Len(t, must.Get(c.Quotas(ctx, "/limited"))(t), 1, "quotas after that call")

	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	traced := dialWithHook(t, servers, "delete ", interrupt)

	assert.NoError(t, traced.RemoveQuota(interrupted, "/limited"), "RemoveQuota, interrupted after its first deletion")
	left, _, err := c.Children(ctx, "/zookeeper/quota")
	require.NoError(t, err)
	assert.Empty(t, left, "children of /zookeeper/quota after that call")
}

// TestRemoveQuotaWaitsForSlowServer checks that the grace period of one second starts only with an interruption.
func TestRemoveQuotaWaitsForSlowServer(t *testing.T) {
	t.Parallel()
	server, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, server)
	createWithQuota(t, c, "/limited")

	// Two deletions follow the first, so they take at least 1.2 seconds.
	slow := dial(t, wiretest.Distant(t, server, 300*time.Millisecond))
	require.NoError(t, slow.RemoveQuota(ctx, "/limited"), "RemoveQuota")

	left, _, err := c.Children(ctx, "/zookeeper/quota")
	require.NoError(t, err)
	assert.Empty(t, left, "children of /zookeeper/quota")
}

// An expiringContext reports its cancellation as an exceeded deadline, so that a test can choose the moment.
type expiringContext struct{ context.Context }

func (c expiringContext) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// TestRemoveQuotaGivesUpAfterItsGracePeriod lets the deadline pass and the server fail after the first deletion.
func TestRemoveQuotaGivesUpAfterItsGracePeriod(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	silence := func(_ *testing.T, proxy *wiretest.Proxy, _ *ops.Conn) { proxy.Hold() }
	disconnect := func(t *testing.T, proxy *wiretest.Proxy, c *ops.Conn) {
		proxy.Close()
		proxy.Sever()
		testwait.Until(t, "the client is disconnected", func() bool { return !c.Connected() })
	}

	for _, test := range []struct {
		name  string
		fault func(*testing.T, *wiretest.Proxy, *ops.Conn)
		want  error
	}{
		{"silent server", silence, ops.ErrOutcomeUnknown},
		{"unreachable server", disconnect, context.DeadlineExceeded},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			server := clustertest.Start(t, 1)
			createWithQuota(t, dial(t, server), "/limited")
			proxy := wiretest.NewProxy(t, server)
			defer proxy.Release()

			ctx, expire := context.WithCancel(t.Context())
			defer expire()
			var c *ops.Conn
			c = dialWithHook(t, proxy.Addr, "delete ", sync.OnceFunc(func() {
				test.fault(t, proxy, c)
				expire()
			}))

			err := c.RemoveQuota(expiringContext{ctx}, "/limited")
			assert.ErrorIs(t, err, test.want, "RemoveQuota")
			assert.NoError(t, c.Err(), "state of the session when RemoveQuota gives up")
		})
	}
}
