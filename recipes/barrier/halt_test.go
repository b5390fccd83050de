package barrier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// runningMember is a member that has entered the barrier and is watching for failures of the other members.
type runningMember struct {
	*Member
	round context.Context
	stop  func()
}

// runConcurrently makes n calls of f, all at once. Limiting the concurrency would deadlock calls that wait for each
// other at a barrier.
func runConcurrently(ctx context.Context, n int, f func(context.Context, int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for i := range n {
		group.Go(func() error { return f(ctx, i) })
	}
	return group.Wait()
}

// startRound makes several members enter the barrier at path, and returns them sorted by znode name. The "halting"
// argument is the number of members that stop if another member crashes. The "plain" argument is the number of
// members that keep running after such a crash.
func startRound(t *testing.T, c *ops.Conn, path string, halting, plain int) []runningMember {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	t.Cleanup(cancel)

	all := make([]runningMember, halting+plain)
	err := runConcurrently(ctx, len(all), func(ctx context.Context, i int) (err error) {
		all[i].Member, err = EnterWith(ctx, c, path, len(all), Options{ID: fmt.Sprint("host", i), Halt: i < halting})
		return err
	})
	require.NoError(t, err)

	for i, m := range all {
		all[i].round, all[i].stop = m.watchVerdict(ctx)
		t.Cleanup(all[i].stop)
	}
	slices.SortFunc(all, func(a, b runningMember) int { return strings.Compare(a.node, b.node) })
	return all
}

func finishRound(t *testing.T, all []runningMember) {
	t.Helper()
	if err := runConcurrently(t.Context(), len(all), func(ctx context.Context, i int) error {
		if err := all[i].publishAndAwaitVerdict(ctx, all[i].round, ""); err != nil {
			return err
		}
		return all[i].Leave(ctx)
	}); err != nil {
		t.Fatalf("the round failed with %v, want success", err)
	}
}

func TestBarrierAllowsMembersWithAndWithoutCrashDetection(t *testing.T) {
	t.Parallel()
	finishRound(t, startRound(t, testzk.Dial(t, clustertest.Start(t, 1)), "/b", 10, 10))
}

// Only a halting member must stay until the verdict. Any other member may finish and leave before the
// supervisor has read it.
func TestMemberThatDisappearsAtTheOpeningFailsTheRoundOnlyIfItHalts(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	for halts, want := range map[bool]error{true: recipes.ErrHalted, false: nil} {
		var all [2]*Member
		require.NoError(t, runConcurrently(t.Context(), len(all), func(ctx context.Context, i int) (err error) {
			all[i], err = EnterWith(ctx, c, fmt.Sprint("/", halts), len(all), Options{Halt: i == 0 || halts})
			return err
		}))

		all[1].withdraw(t.Context())
		round, stop := all[0].watchVerdict(t.Context())
		assert.ErrorIs(t, all[0].publishAndAwaitVerdict(t.Context(), round, ""), want, "result of the round if the other member has Halt=%v", halts)
		stop()
	}
}

func TestMemberCrashIsReportedToAllOtherBarrierMembers(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1))
	for name, crashed := range map[string][2]int{"first": {0, 1}, "last": {11, 12}, "all-but-last": {0, 11}} {
		t.Run(name, func(t *testing.T) {
			all := startRound(t, c, "/"+name, 12, 0)

			for _, m := range all[crashed[0]:crashed[1]] {
				m.stop()
			}
			for _, m := range all[crashed[0]:crashed[1]] {
				m.withdraw(t.Context())
			}

			for _, m := range slices.Delete(all, crashed[0], crashed[1]) {
				err := m.publishAndAwaitVerdict(t.Context(), m.round, "")
				assert.ErrorIs(t, err, recipes.ErrHalted, "result of the round")
				assert.ErrorContains(t, err, "host", "the error must name a crashed member")
			}
		})
	}
}
