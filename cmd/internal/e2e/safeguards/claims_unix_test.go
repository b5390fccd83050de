//go:build linux || darwin

package safeguards_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// newJobs returns an operator with the znodes /j, /j/a and /j/b.
func newJobs(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	t.Cleanup(o.resetACLs)
	o.create("/one/j", "parent")
	o.create("/one/j/a", "1")
	o.create("/one/j/b", "2")
	return o
}

// isDeletion reports whether r deletes a znode.
func isDeletion(r faultproxy.Request) bool {
	return r.Op == wire.OpDelete || slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return op.Op == wire.OpDelete })
}

// removeFirst adds the context "proxied". Another client deletes the subtree at path just before the first request
// that deletes a znode.
func (o *operator) removeFirst(path string) {
	var deletions atomic.Int64
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if isDeletion(r) && deletions.Add(1) == 1 {
			_, err := o.other.Remove(o.t.Context(), "/one"+path, ops.RemoveOptions{Recursive: true})
			assert.NoError(o.t, err, "the other client's deletion of %s", path)
		}
		return faultproxy.Fate{}
	})
}

func TestUndoAfterLostRaceKeepsTheWinnersDeletion(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for line, status := range map[string]int{
		"rm /j/a": 66, "rm -r /j/a": 66, "rm /j/a /j/b": 66, "rm -r /j/b /j/a": 66, `rm /j/\a`: 66,
		"rm -f /j/a /j/b": 0, "rm /j/*": 0, "rm /j/[a]": 0, "rm /j/* /j/a": 66,
		"mv /j/a /new": 66, "mv /j/a @~/a.yaml": 66,
	} {
		o := newJobs(t, servers)
		want := o.snapshot()
		delete(want, "/one/j/a")
		o.removeFirst("/j/a")

		o.expectExit(status, line+" --context proxied", &dialog{answer: "y"})
		o.run("undo --context proxied", &dialog{}) // fails if the command has changed nothing
		o.requireTree(want, line+" and undo")
	}
}

// The servers delete a container as soon as it is empty. That must not look like a lost race.
func TestRemovalSucceedsIfOnlyItsEmptiedRootDisappears(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{"rm -r /j --rate 19", "rm -r /j /k --rate 19"} { // one znode per transaction
		o := newJobs(t, servers)
		o.create("/one/k", "3")
		want := o.snapshot()
		var deletions atomic.Int64
		o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
			if isDeletion(r) && deletions.Add(1) == 3 { // the children of /j come first
				reaped := func() bool { return o.other.Delete(t.Context(), "/one/j", ops.Any) == nil }
				assert.Eventually(t, reaped, testwait.Timeout, 10*time.Millisecond, "deleting the emptied /j")
			}
			return faultproxy.Fate{}
		})

		o.mustRun(line + " --context proxied")
		require.GreaterOrEqual(t, deletions.Load(), int64(3), "transactions of %q, which --rate must split", line)

		o.mustRun("undo --context proxied")
		o.requireTree(want, line+" and undo")
	}
}

func TestUndoRestoresValueOfZnodeThatWasRecreatedDuringRemoval(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{"rm -r /j --rate 19", "rm -r /j /k --rate 19"} { // one znode per transaction
		o := newJobs(t, servers)
		o.create("/one/k", "3")
		var deletions atomic.Int64
		o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
			if isDeletion(r) && deletions.Add(1) == 3 { // the children of /j come first
				recreated := func() bool {
					_, err := o.other.Create(t.Context(), "/one/j/b", nil, ops.CreateOptions{})
					return err == nil
				}
				assert.Eventually(t, recreated, testwait.Timeout, 10*time.Millisecond, "recreating /j/b")
			}
			return faultproxy.Fate{}
		})

		o.mustRun(line + " --context proxied")
		require.GreaterOrEqual(t, deletions.Load(), int64(3), "transactions of %q, which --rate must split", line)

		o.mustRun("undo --context proxied")
		assert.Equal(t, "2", o.snapshot()["/one/j/b"].data, "value of /j/b after %q and undo", line)
	}
}

func TestWritesGiveUpIfTheZnodeKeepsDisappearing(t *testing.T) {
	t.Parallel()
	o := newJobs(t, clustertest.Start(t, 1))
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpSetData {
			return faultproxy.Fate{Code: wire.CodeNoNode}
		}
		return faultproxy.Fate{}
	})

	o.expectExit(66, "set --create /j/a 2 --context proxied", &dialog{})
	o.expectExit(66, "counter add /j/a --context proxied", &dialog{})
}

// Walking a huge subtree only to count it would delay the prompt and load the servers.
func TestPromptOfRemovalCountsOnlyLargeSubtreesOnTheServer(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	o := newJobs(t, clustertest.Start(t, 1))
	o.create("/one/j/c", "")
	o.create("/one/j/d", "")
	var creates []ops.Op
	for i := range journal.MaxZnodes {
		creates = append(creates, ops.CreateOp(fmt.Sprint("/one/j/b/", i), nil, ops.CreateOptions{}))
	}
	for _, batch := range o.other.Batches(creates) {
		must.Get(o.other.Multi(t.Context(), batch))(t)
	}

	var counts atomic.Int64
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetAllChildrenNumber {
			counts.Add(1)
		}
		return faultproxy.Fate{}
	})

	d := &dialog{answer: "y"}
	o.expectExit(0, "rm -rf /none /j/* --context proxied", d)
	assert.Contains(t, d.output.String(), "(10004 znodes)", "prompt")
	assert.Equal(t, int64(1), counts.Load(), "counts sent")
	assert.Equal(t, "0\n", o.outputOf(0, "count /j"), "znodes left")
}

// A znode that is missing after this command's unanswered deletion counts as deleted by this command.
func TestLostReplyIsNoLostRace(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, c := range []struct {
		line, answer string
		status       int
	}{
		{"rm /j/a", "", 74},
		{"rm /j/a", "y", 0},
		{"rm /j/a /j/b", "", 0},
		{"rm -r /j", "", 0},
		{"rm -r /j/a /j/b", "", 0},
		{"mv /j /new", "", 0},
		{"mv /j @~/j.yaml", "", 0},
	} {
		o := newJobs(t, servers)
		var cut atomic.Bool
		o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
			return faultproxy.Fate{CutReply: isDeletion(r) && !cut.Swap(true)}
		})

		o.expectExit(c.status, c.line+" --context proxied", &dialog{answer: c.answer})
		assert.NotContains(t, o.snapshot(), "/one/j/a", "znodes after %q", c.line)
	}
}

func TestAppliedMoveStaysInJournalIfSourceIsRecreatedAfterLostReply(t *testing.T) {
	t.Parallel()
	o := newJobs(t, clustertest.Start(t, 1))
	var cut atomic.Bool
	var recreate sync.Once
	o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
		if cut.Load() && r.Op == wire.OpSync {
			recreate.Do(func() {
				_, err := o.other.Create(t.Context(), "/one/j/a", []byte("next"), ops.CreateOptions{})
				assert.NoError(t, err, "recreating the source")
			})
		}
		return faultproxy.Fate{CutReply: isDeletion(r) && !cut.Swap(true)}
	})

	o.expectExit(65, "mv /j/a /new --context proxied", &dialog{})
	o.checkMentions("undo ls --context proxied", "mv /new", true)
}

// The usual hint for an existing destination suggests deleting it, but the destination is the winner's only copy.
func TestLoserOfMoveIsToldThatTheSourceIsGone(t *testing.T) {
	t.Parallel()
	a := newArena(t, clustertest.Start(t, 1))
	move := contender{line: "mv /j /new"}

	for n := int64(1); ; n++ {
		d := &dialog{}
		got, reached := a.race(move, move.line, d, n)
		if !reached {
			break
		}

		assert.Equal(t, 66, got.ours, "exit code with a rival before request %d:\n%s", n, &d.output)
		assert.NotContains(t, d.output.String(), "rm -r", "output with a rival before request %d", n)
	}

	// A conflict with a source that still exists keeps its exit code.
	a.reset(move)
	a.create("/one/new/other", "")
	a.expectExit(73, move.line, &dialog{})
}

// Exit code 66 would tell a script that its copy is spare, although it may be the only complete one.
func TestMoveThatHasDeletedPartOfItsSourceSucceeds(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	t.Run("in the same run", func(t *testing.T) {
		o := newJobs(t, servers)
		o.removeFirst("/j/a")
		o.mustRun("mv /j @~/j.yaml --context proxied")
	})

	t.Run("in the run that it resumes", func(t *testing.T) {
		o := newJobs(t, servers)
		o.create("/one/j/b/kept", "")
		o.mustRun("acl set /j/b world:anyone:crwa")
		var armed atomic.Bool
		o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
			if isDeletion(r) && armed.Swap(false) {
				_, err := o.other.Remove(t.Context(), "/one/j", ops.RemoveOptions{Recursive: true})
				assert.NoError(t, err, "the other client's deletion")
			}
			return faultproxy.Fate{}
		})
		o.expectExit(77, "mv /j @~/j.yaml --context proxied", &dialog{})

		o.resetACLs()
		armed.Store(true)
		o.mustRun("mv /j @~/j.yaml --context proxied")
		assert.False(t, armed.Load(), "the resumed move sent no deletion, want one")
	})
}

// A script may pass the printed version to 'set -v', so it must not be the version of a later write.
func TestCreatingCommandsPrintTheStatOfTheirOwnWrite(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for line, size := range map[string]int32{"set --create /new 12": 2, "touch /new": 0} {
		o := newOperator(t, servers)
		var created atomic.Bool
		o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
			if created.Swap(r.Op == wire.OpCreate) && r.Op == wire.OpExists {
				_, err := o.other.Set(t.Context(), "/one/new", []byte("theirs"), ops.Any)
				assert.NoError(t, err, "the other client's write")
			}
			return faultproxy.Fate{}
		})

		d := &dialog{}
		o.expectExit(0, line+" -o json --context proxied", d)
		var got struct{ Stat ops.Stat }
		require.NoError(t, json.Unmarshal([]byte(strings.Trim(d.stdout.String(), "[]\n")), &got), "output of %q", line)

		data, now, err := o.other.Get(t.Context(), "/one/new")
		require.NoError(t, err)
		require.Equal(t, "theirs", string(data), "value after %q", line)
		want := ops.Stat{Czxid: now.Czxid, Mzxid: now.Czxid, Pzxid: now.Czxid, Ctime: now.Ctime, Mtime: now.Ctime, DataLength: size}
		assert.Equal(t, want, got.Stat, "Stat printed by %q", line)
	}
}

// Each count makes Apache ZooKeeper examine all of its znodes.
func TestRemovalOfManyMatchesSharesTransactionsAndCountsNoSubtree(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{"rm -r /j/*", "rm /j/**"} {
		for _, undoable := range []bool{true, false} {
			o := newJobs(t, servers)
			for i := range 20 {
				o.create(fmt.Sprintf("/one/j/n%d/child", i), "")
			}
			if !undoable {
				o.mustRun("acl set /j/n0/child digest:user:aGFzaGhhc2hoYXNoaGFzaGhhc2g=:a world:anyone:r") // hides the hash
			}

			var counts, deletions atomic.Int64
			o.addProxiedContext(func(r faultproxy.Request) faultproxy.Fate {
				if r.Op == wire.OpGetAllChildrenNumber {
					counts.Add(1)
				}
				if isDeletion(r) {
					deletions.Add(1)
				}
				return faultproxy.Fate{}
			})

			d := &dialog{answer: "y"}
			o.expectExit(0, line+" --context proxied", d)
			assert.Contains(t, d.output.String(), "(42 znodes)", "prompt of %q", line)
			assert.Equal(t, !undoable, strings.Contains(d.output.String(), "cannot be undone"), "whether %q warns:\n%s", line, &d.output)
			assert.Zero(t, counts.Load(), "counts sent by %q (undoable: %v)", line, undoable)
			assert.Equal(t, int64(1), deletions.Load(), "transactions sent by %q (undoable: %v)", line, undoable)
			assert.Equal(t, "0\n", o.outputOf(0, "count /j"), "znodes left by %q", line)
		}
	}
}
