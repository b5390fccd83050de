package barrier_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// ZooKeeper's description of the recipe lets each participant choose its name.
func TestDoubleBarrierCountsEphemeralChildWithAnyName(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	other := testzk.Dial(t, servers)
	must.Get(other.Create(t.Context(), "/b/notes", nil, ops.CreateOptions{Parents: true}))(t)
	must.Get(other.Create(t.Context(), "/b/web1", nil, ops.CreateOptions{Ephemeral: true}))(t)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	m, err := barrier.Enter(ctx, testzk.Dial(t, servers), "/b", 2)
	require.NoError(t, err, "Enter")

	short, cancelShort := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancelShort()
	require.ErrorIs(t, m.Leave(short), context.DeadlineExceeded, "Leave while the other participant is still there")
}

func TestDoubleBarrierDeletesLeftoverReadyBesideOtherChildren(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	for i, value := range []string{"", recipelayout.ReadySucceeded, "\n" + recipelayout.ReadyAdmitsPrefix + "7"} {
		path := fmt.Sprint("/b", i)
		must.Get(c.Create(ctx, path+"/notes", nil, ops.CreateOptions{Parents: true}))(t)
		must.Get(c.Create(ctx, path+"/ready", []byte(value), ops.CreateOptions{}))(t)

		_, err := barrier.Enter(ctx, c, path, 1)
		require.NoError(t, err, "Enter with the leftover value %q", value)
	}
}

func TestDoubleBarrierKeepsApplicationsReadyBesideOtherChildren(t *testing.T) {
	t.Parallel()

	for _, tc := range []struct {
		name      string
		value     string
		ephemeral bool
		hasChild  bool
	}{
		{name: "with data", value: "since Monday"},
		{name: "ephemeral", ephemeral: true},
		{name: "with a child", hasChild: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			servers := clustertest.Start(t, 1)
			app := testzk.Dial(t, servers)
			must.Get(app.Create(t.Context(), "/app/config", nil, ops.CreateOptions{Parents: true}))(t)
			must.Get(app.Create(t.Context(), "/app/ready", []byte(tc.value), ops.CreateOptions{Ephemeral: tc.ephemeral}))(t)
			if tc.hasChild {
				must.Get(app.Create(t.Context(), "/app/ready/web1", nil, ops.CreateOptions{}))(t)
			}
			before := must.Get(app.Stat(t.Context(), "/app/ready"))(t)

			_, err := barrier.Enter(await.NonBlocking(t.Context(), recipes.ErrBusy), testzk.Dial(t, servers), "/app", 1)
			require.ErrorIs(t, err, recipes.ErrBusy, "Enter")
			assert.Equal(t, before, must.Get(app.Stat(t.Context(), "/app/ready"))(t), "Stat of the application's znode")
		})
	}
}

// A process that waits for the next round wakes up whenever a member leaves, so it must not read all the children.
func TestWaitingForNextRoundDoesNotReadEveryChild(t *testing.T) {
	t.Parallel()
	const children, maxRequests = 32, 4

	for _, tc := range []struct {
		name       string
		lastChild  string // a member
		areMembers bool   // whether the other children are members too
	}{
		{"members with their own names", "web-last", true},
		{"one member beside named rounds", recipelayout.NewID(), false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			servers := clustertest.Start(t, 1)
			other := testzk.Dial(t, servers)
			must.Get(other.Create(t.Context(), "/b/ready", nil, ops.CreateOptions{Parents: true}))(t)
			for i := range children {
				must.Get(other.Create(t.Context(), fmt.Sprint("/b/web", i), nil, ops.CreateOptions{Ephemeral: tc.areMembers}))(t)
			}
			must.Get(other.Create(t.Context(), "/b/"+tc.lastChild, nil, ops.CreateOptions{Ephemeral: true}))(t)

			p := wiretest.NewProxy(t, testzk.First(servers))
			c := testzk.Dial(t, p.Addr)
			p.Counts()
			_, err := barrier.Enter(await.NonBlocking(t.Context(), recipes.ErrBusy), c, "/b", 1)
			require.ErrorIs(t, err, recipes.ErrBusy, "Enter during a round")

			requests := 0
			for _, n := range p.Counts() {
				requests += n
			}
			assert.LessOrEqual(t, requests, maxRequests, "requests")
		})
	}
}
