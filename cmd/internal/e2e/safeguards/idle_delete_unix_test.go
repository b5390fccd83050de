//go:build linux || darwin

package safeguards_test

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const deleteIdleJobs = listIdleJobs + " --delete"

// wakeUps are the ways in which a client starts to use /jobs/b again.
var wakeUps = map[string]func(context.Context, *ops.Conn) error{
	"owner": func(ctx context.Context, c *ops.Conn) error {
		_, err := c.Create(ctx, "/one/jobs/b/owners/me", nil, ops.CreateOptions{Ephemeral: true})
		return err
	},
	"child": func(ctx context.Context, c *ops.Conn) error {
		_, err := c.Create(ctx, "/one/jobs/b/stage/1/new", nil, ops.CreateOptions{})
		return err
	},
	"value": func(ctx context.Context, c *ops.Conn) error {
		_, err := c.Set(ctx, "/one/jobs/b/config", []byte("new"), ops.Any)
		return err
	},
	"deletion": func(ctx context.Context, c *ops.Conn) error {
		return c.Delete(ctx, "/one/jobs/b/stage/1", ops.Any)
	},
}

// Each request of the command gets its own run, in which the subtree wakes up just before that request.
func TestIdleSubtreeThatWakesUpAtAnyRequestSurvivesWhole(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for name, wakeUp := range wakeUps {
		t.Run(name, func(t *testing.T) {
			n := 1
			for wakeUpAtRequest(newIdleFixture(t, servers), n, wakeUp) {
				n++
			}
			assert.Greater(t, n, 3, "number of runs")
		})
	}
}

// wakeUpAtRequest reports whether the command has an nth request.
func wakeUpAtRequest(f *idleFixture, n int, wakeUp func(context.Context, *ops.Conn) error) bool {
	t := f.t
	f.addJobs()
	f.setClock(0)

	awake := make(chan snapshot, 1)
	transactions := 0
	matches := func(r faultproxy.Request) bool {
		if isTransaction(r) {
			transactions++
		}
		return isZnodeRequest(r)
	}
	requests := f.atRequest(n, matches, func() faultproxy.Fate {
		assert.NoError(t, wakeUp(t.Context(), f.other), "waking up before request %d", n)
		awake <- f.snapshot()
		return forward()
	})

	d := &dialog{}
	status := f.run(f.viaProxy(deleteIdleJobs), d)
	if requests() < n {
		assert.Zero(t, status, "exit code without a writer:\n%s", &d.output)
		assert.Empty(t, f.jobs(), "jobs that remain without a writer")
		assert.Equal(t, 1, transactions, "transactions for three small subtrees")
		return false
	}

	// The search may already have seen the write.
	want := <-awake
	f.requireTree(want.without("/jobs/a", "/jobs/c"), fmt.Sprintf("a write before request %d", n))
	if status != 0 || transactions > 1 {
		assert.Equal(t, 65, status, "exit code with a write before request %d:\n%s", n, &d.output)
		assert.Contains(t, d.output.String(), "/jobs/b: the subtree has changed since the search; nothing was deleted there", "output")
	}

	assert.NotContains(t, f.undo(), "ephemeral", "output of undo after a write before request %d", n)
	f.requireTree(want, "undo")
	return true
}

func TestIdleSubtreeThatWakesUpDuringThePromptIsNamed(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for name, wakeUp := range wakeUps {
		f := newIdleFixture(t, servers)
		f.addJobs()
		f.setClock(0)

		d := &dialog{answer: "y", onQuestion: func() { assert.NoError(t, wakeUp(t.Context(), f.other), "waking up") }}
		f.expectExit(65, f.viaProxy(deleteIdleJobs), d)
		assert.Contains(t, d.output.String(), "deletes /jobs/a, /jobs/b, /jobs/c, with all descendants", "prompt")
		assert.Contains(t, d.output.String(), "/jobs/b: the subtree has changed", "output after a new %s", name)
		assert.Equal(t, []string{"b"}, f.jobs(), "jobs that remain after a new %s", name)
	}
}

func TestIdlePromptDoesNotWarnOfAnOwnerThatHasReturned(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.addJobs()
	f.setClock(0)

	readsUndoData := func(r faultproxy.Request) bool { return r.Op == wire.OpGetACL }
	f.atRequest(1, readsUndoData, func() faultproxy.Fate {
		assert.NoError(t, wakeUps["owner"](t.Context(), f.other), "the owner's return")
		return forward()
	})

	d := &dialog{answer: "y"}
	f.expectExit(65, f.viaProxy(deleteIdleJobs), d)
	assert.NotContains(t, d.output.String(), "ephemeral", "prompt")
}

func TestIdleSavesTheOtherSubtreesIfOneBecomesUnreadable(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, private := range [][]string{{"/jobs/b/stage/1"}, {"/jobs/b"}, {"/jobs/a/config", "/jobs/b/config"}} {
		f := newIdleFixture(t, servers)
		f.addJobs()
		before := f.snapshot()
		setPerms := func(perms wire.Perm) {
			for _, path := range private {
				must.Get(f.other.SetACL(t.Context(), "/one"+path, []wire.ACL{{Scheme: "world", ID: "anyone", Perms: perms}}, ops.Any))(t)
			}
		}

		d := &dialog{answer: "y", onQuestion: func() { setPerms(wire.PermAll &^ wire.PermRead) }}
		f.expectExit(65, f.viaProxy(deleteIdleJobs), d)
		assert.Equal(t, len(private), strings.Count(d.output.String(), "the subtree has changed"), "reports in:\n%s", &d.output)
		assert.NotContains(t, d.output.String(), "cannot be undone", "output")
		assert.Len(t, f.jobs(), len(private), "jobs that remain if %v cannot be read", private)

		setPerms(wire.PermAll)
		f.undo()
		f.requireTree(before, "undo")
	}
}

func TestIdleUndoRestoresAnACLThatChangedDuringThePrompt(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.addJobs()

	var want snapshot
	acl := []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermWrite}}
	f.expectExit(0, f.viaProxy(deleteIdleJobs), &dialog{answer: "y", onQuestion: func() {
		must.Get(f.other.SetACL(t.Context(), "/one/jobs/b/config", acl, ops.Any))(t)
		want = f.snapshot()
	}})

	f.undo()
	f.requireTree(want, "undo")
}

func TestIdleSubtreeThatAnotherClientDeletesIsNotRestored(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, atPrompt := range []bool{true, false} {
		f := newIdleFixture(t, servers)
		f.addJobs()
		before := f.snapshot()

		d := &dialog{answer: "y"}
		if atPrompt {
			d.onQuestion = func() { f.remove("/jobs/b") }
		} else {
			f.atRequest(1, isTransaction, func() faultproxy.Fate {
				f.remove("/jobs/b")
				return forward()
			})
		}

		f.expectExit(0, f.viaProxy(deleteIdleJobs+" -o json"), d)
		assert.JSONEq(t, `{"removed":10}`, d.stdout.String(), "result")
		f.undo()
		f.requireTree(before.without("/jobs/b"), "undo")
	}
}

func TestIdleKeepsTheWholeSubtreeOfARestrictedZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, denied := range []wire.Perm{wire.PermRead, wire.PermDelete} {
		f := newIdleFixture(t, servers)
		f.addJobs()
		before := f.snapshot()

		// Without READ, the children of a leaf are unknown. Without DELETE, the child of stage must stay.
		path := "/one/jobs/b/stage"
		if denied == wire.PermRead {
			path += "/1"
		}
		acl := []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ denied}}
		must.Get(f.other.SetACL(t.Context(), path, acl, ops.Any))(t)

		assert.Contains(t, f.zooctl(77, deleteIdleJobs), "/jobs/b", "output without the permission %v", denied)
		must.Get(f.other.SetACL(t.Context(), path, wire.WorldACL(), ops.Any))(t)
		f.requireTree(before.without("/jobs/a", "/jobs/c"), "--delete")
		f.undo()
		f.requireTree(before, "undo")
	}
}

func TestIdleDeletionIsNotRetriedAfterALostReply(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, fate := range []faultproxy.Fate{{CutReply: true}, {Cut: true}} {
		f := newIdleFixture(t, servers)
		f.addJobs()
		before := f.snapshot()

		transactions := f.atRequest(1, isTransaction, func() faultproxy.Fate { return fate })
		assert.NotContains(t, f.zooctl(74, deleteIdleJobs), "partly", "output for small subtrees")
		assert.Equal(t, 1, transactions(), "transactions")

		if fate.Cut {
			f.requireTree(before, "a lost request")
		} else {
			f.requireTree(before.without("/jobs/a", "/jobs/b", "/jobs/c"), "a lost reply")
			f.undo()
			f.requireTree(before, "undo")
		}
	}
}

// addLargeJob creates /jobs/b with so many long names that its deletion takes three transactions. It returns the
// paths of the children, which are deleted from the last to the first.
func addLargeJob(f *idleFixture) (children []string) {
	f.t.Helper()
	f.add("/jobs/b")

	var creates []ops.Op
	for i := range 150 {
		children = append(children, fmt.Sprintf("/one/jobs/b/%03d%s", i, strings.Repeat("x", 4000)))
		creates = append(creates, ops.CreateOp(children[i], nil, ops.CreateOptions{}))
	}
	for _, batch := range f.other.Batches(creates) {
		require.NoError(f.t, f.other.Commit(f.t.Context(), batch))
	}
	return children
}

func TestIdleDeletesALargeSubtreeInSeveralTransactions(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	addLargeJob(f)

	transactions := f.atRequest(0, isTransaction, forward)
	assert.JSONEq(t, `{"removed":151}`, f.zooctl(0, deleteIdleJobs+" -o json"), "output")
	assert.Equal(t, 3, transactions(), "transactions")
	assert.Empty(t, f.jobs(), "remaining jobs")
}

func TestIdleStopsDeletingALargeSubtreeAtTheFirstRefusal(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	children := addLargeJob(f)
	f.add("/jobs/c")
	want := f.snapshot()

	changed := children[len(children)/2]
	f.atRequest(2, isTransaction, func() faultproxy.Fate {
		_, err := f.other.Set(t.Context(), changed, []byte("new"), ops.Any)
		assert.NoError(t, err, "the other client's write")
		return forward()
	})
	output := f.zooctl(65, deleteIdleJobs)

	after := f.snapshot()
	deleted := len(want.without("/jobs/c")) - len(after)
	assert.Less(t, deleted, len(children)/2, "znodes deleted from the large subtree")
	assert.Contains(t, output, fmt.Sprintf("too large for one transaction, and %d znodes were deleted there; undo restores them", deleted), "output")
	assert.NotContains(t, output, "rm -r", "output for a subtree that is in use")
	assert.Equal(t, []string{"b"}, f.jobs(), "remaining jobs")

	f.undo()
	maps.Copy(want, after)
	f.requireTree(want, "undo")
}

func TestIdleUndoRestoresALargeSubtreeThatAnotherClientFinishesDeleting(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	addLargeJob(f)
	before := f.snapshot()

	f.atRequest(2, isTransaction, func() faultproxy.Fate {
		f.remove("/jobs/b")
		return forward()
	})
	f.zooctl(0, deleteIdleJobs)

	f.undo()
	f.requireTree(before, "undo")
}

func TestIdleNamesALargeSubtreeThatALostReplyLeavesPartlyDeleted(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, n := range []int{1, 2} {
		f := newIdleFixture(t, servers)
		addLargeJob(f)
		before := f.snapshot()

		transactions := f.atRequest(n, isTransaction, loseReply)
		output := f.zooctl(74, deleteIdleJobs)
		assert.Equal(t, n, transactions(), "transactions")
		require.Contains(t, output, "/jobs/b may be partly deleted", "output if reply %d is lost", n)

		if n == 1 {
			hinttest.Follow(t, "mutation.deleteRest", output)
			assert.Empty(t, f.jobs(), "jobs that remain after the suggested command")
		} else {
			assert.Contains(t, output, "stopped after at least", "output")
			f.undo()
			f.requireTree(before, "undo")
		}
	}
}
