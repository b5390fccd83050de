package journal_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The test deletes one subtree and modifies another. It then undoes the changes while the leader is killed repeatedly.
// In the last iteration, one znode is written concurrently, and the undo must not overwrite it.
func TestUndoRestoresTheTreeWhileLeaderIsRepeatedlyKilled(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)

	seed := uint64(testzk.EnvInt(t, "UNDO_SEED", 1))
	rng := rand.New(rand.NewPCG(seed, 0))
	zk, ctx := clustertest.New(t, clustertest.Size(3)), t.Context()

	var onWrite atomic.Pointer[func()]
	trace := afterWrite(func() {
		if f := onWrite.Swap(nil); f != nil {
			(*f)()
		}
	})
	c := must.Get(ops.Dial(ctx, ops.Config{
		Servers: zk.Addresses(), SessionTimeout: testwait.SessionTimeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("alice:secret")}}, ConnectTimeout: testwait.Timeout,
		Trace: trace,
	}))(t)
	defer c.Close()

	readable := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}} // Undo must use a temporary ACL to restore znodes with this read-only ACL
	const znodes = 2000
	creates := []wire.MultiOp{{Op: wire.OpCreate, Create: wire.CreateRequest{Path: "/t", ACL: wire.WorldACL()}}}
	for _, parent := range []string{"/t/gone", "/t/set"} {
		creates = append(creates, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: parent, ACL: wire.WorldACL()}})
		for i := range znodes {
			acl := [][]wire.ACL{wire.WorldACL(), c.Identities(), readable}[i%3]
			data := []byte{byte(i), 0xff, byte(i >> 8)}
			creates = append(creates, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("%s/%04d", parent, i), Data: data, ACL: acl}})
		}
	}
	must.Get(c.Multi(ctx, creates))(t)

	before := export(t, c)
	j := journal.New(t.TempDir())

	const rounds = 5
	for round := range rounds {
		last := round == rounds-1
		var d journal.Draft
		require.NoError(t, d.AddRemoval(ctx, c, "/t/gone"))
		var paths []string
		for i := 0; i < znodes; i += 3 { // every third znode is world-writable
			paths = append(paths, fmt.Sprintf("/t/set/%04d", i))
		}
		for i, old := range must.Get(journal.Current(ctx, c, paths...))(t) {
			d.Add(journal.Change{Path: paths[i], Old: old, New: &journal.State{Data: []byte("new"), ACL: wire.WorldACL()}})
		}
		entry := must.Get(j.Save(journal.Entry{}, &d))(t)

		must.Get(c.Remove(ctx, "/t/gone", ops.RemoveOptions{Recursive: true}))(t)
		writes := make([]wire.MultiOp, len(paths))
		for i, path := range paths {
			writes[i] = wire.MultiOp{Op: wire.OpSetData, Path: path, Data: []byte("new"), Version: ops.Any}
		}
		must.Get(c.Multi(ctx, writes))(t)

		// Block Undo at its first write until the leader has been killed, so that at least one kill happens while Undo
		// runs.
		writing, killed := make(chan struct{}), make(chan struct{})
		hold := func() {
			close(writing)
			select {
			case <-killed:
			case <-ctx.Done():
			}
		}
		onWrite.Store(&hold)

		undone := make(chan error, 1)
		go func() {
			for { // retry Undo after connection errors, as a user would
				_, err := j.Undo(ctx, c, entry.ID, journal.UndoOptions{})
				if err == nil || (!errors.Is(err, ops.ErrOutcomeUnknown) && !ops.Transient(err)) {
					undone <- err
					return
				}
			}
		}()

		select {
		case <-writing:
		case err := <-undone:
			t.Fatalf("round %d: the undo ended without a write: %v", round, err)
		}
		zk.Kill("leader")
		close(killed)
		if last {
			err := ops.Retry(ctx, func(error) bool { return true }, func() error { _, err := c.Set(ctx, paths[0], []byte("other"), ops.Any); return err })
			require.NoError(t, err)
		}

		zk.Start("all")
		for range 2 { // limit the kills, so that a slow undo can finish
			time.Sleep(time.Duration(rng.IntN(60)) * time.Millisecond)
			if len(undone) > 0 {
				break
			}
			zk.Kill("leader")
			zk.Start("all")
		}

		if err := <-undone; err != nil && !(last && errors.Is(err, ops.ErrBadVersion)) {
			t.Fatalf("Undo with seed %d, round %d: %v", seed, round, err)
		}
		if last {
			data, _, err := c.Get(ctx, paths[0])
			assert.NoError(t, err, "concurrently written value, seed %d", seed)
			assert.Equal(t, "other", string(data), "concurrently written value, seed %d", seed)
		} else if got := export(t, c); got != before {
			t.Fatalf("tree after Undo with seed %d, round %d: %s", seed, round, firstDifference(got, before))
		}
	}
}

func firstDifference(got, want string) string {
	a, b := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("got %s, want %s", a[i], b[i])
		}
	}
	return fmt.Sprintf("%d lines, want %d", len(a), len(b))
}

// afterWrite adapts a callback to an io.Writer that receives a client's request log. The callback runs whenever a
// ZooKeeper write request, such as setData, is logged.
type afterWrite func()

func (w afterWrite) Write(line []byte) (int, error) {
	for _, op := range []string{"multi ", "create", "setACL", "setData", "delete"} {
		if bytes.HasPrefix(line, []byte(op)) {
			w()
		}
	}
	return len(line), nil
}

// TestRepeatedlyInterruptedUndoEventuallyRestoresTheTree interrupts every attempt after its first write, until the
// undo completes.
func TestRepeatedlyInterruptedUndoEventuallyRestoresTheTree(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	must.Get(c.Create(ctx, "/t", nil, ops.CreateOptions{}))(t)
	for _, path := range []string{"/t/a", "/t/a/b", "/t/c", "/t/d"} {
		must.Get(c.Create(ctx, path, []byte(path), ops.CreateOptions{}))(t)
	}
	fixed := []wire.ACL{{Perms: wire.PermAll &^ wire.PermAdmin, Scheme: "world", ID: "anyone"}} // this ACL lacks ADMIN permission, so Undo must use a temporary ACL while restoring
	for _, path := range []string{"/t/a/b", "/t/a"} {
		must.Get(c.SetACL(ctx, path, fixed, ops.Any))(t)
	}
	before := export(t, c)

	var d journal.Draft
	require.NoError(t, d.AddRemoval(ctx, c, "/t/a"))
	paths := []string{"/t/c", "/t/d"}
	for i, old := range must.Get(journal.Current(ctx, c, paths...))(t) {
		d.Add(journal.Change{Path: paths[i], Old: old, New: &journal.State{Data: []byte("new"), ACL: c.Identities()}})
	}
	entry := must.Get(j.Save(journal.Entry{}, &d))(t)

	must.Get(c.Remove(ctx, "/t/a", ops.RemoveOptions{Recursive: true}))(t)
	for _, path := range paths {
		must.Get(c.Set(ctx, path, []byte("new"), ops.Any))(t)
		must.Get(c.SetACL(ctx, path, c.Identities(), ops.Any))(t)
	}

	for attempts := 1; ; attempts++ {
		interrupted, interrupt := context.WithCancel(ctx)
		undoer := must.Get(ops.Dial(ctx, ops.Config{
			Servers: []string{c.Server()}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("alice:secret")}}, Trace: afterWrite(interrupt),
		}))(t)

		_, err := j.Undo(interrupted, undoer, entry.ID, journal.UndoOptions{})
		interrupt()
		_ = undoer.Close()

		if err == nil {
			t.Logf("%d attempts", attempts)
			assert.GreaterOrEqual(t, attempts, 3, "attempts needed; too few means that Undo was hardly interrupted")
			break
		}
		if !errors.Is(err, context.Canceled) && !errors.Is(err, ops.ErrOutcomeUnknown) {
			t.Fatalf("Undo attempt %d returned %v, want a cancellation or an unknown outcome", attempts, err)
		}
	}

	assert.Equal(t, before, export(t, c), "tree after Undo")
}
