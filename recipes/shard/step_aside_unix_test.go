//go:build unix

package shard_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/shard"
)

// The fault is a missing interpreter, so the executable itself looks healthy.
func TestMemberLeavesAfterItsLastJobAndRejoinsAfterTheRepair(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1), 10*time.Second)
	dir, keys := t.TempDir(), numberedNames("k", 6)
	shell, program := filepath.Join(dir, "sh"), filepath.Join(dir, "job")
	require.NoError(t, os.Symlink("/bin/sh", shell))
	require.NoError(t, os.WriteFile(program, []byte("#!./sh\necho $$ >$ZOOCTL_KEY; exec sleep 300\n"), 0o700))

	var members sync.WaitGroup
	t.Cleanup(members.Wait)
	awaitMembers := func(n int) {
		testwait.Until(t, "the member count is "+strconv.Itoa(n), func() bool {
			names, _, _ := c.Children(t.Context(), "/s/members")
			return len(names) == n
		})
	}
	join := func(name string, do func(context.Context, string, *recipes.Held)) {
		members.Go(func() { shard.Join(t.Context(), c, "/s", keys, shard.Options{Name: name, Do: do}) })
	}

	join("peer", func(ctx context.Context, _ string, _ *recipes.Held) { <-ctx.Done() })
	awaitMembers(1)
	join("sick", shard.Command(runner.Command{Argv: []string{program}, Dir: dir, IgnoreSignals: true}))

	var pids []int
	for key, owner := range shard.Divide(keys, []string{"peer", "sick"}) {
		testwait.Until(t, key+" is running", func() bool {
			text, _ := os.ReadFile(filepath.Join(dir, key))
			pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
			if err == nil {
				pids = append(pids, pid)
			}
			return err == nil || owner == "peer"
		})
	}

	// A member needs no write permission to step aside.
	must.Get(c.SetACL(t.Context(), "/s/members", []ops.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermWrite}}, ops.Any))(t)
	require.NoError(t, os.Remove(shell))
	for _, pid := range pids[1:] {
		syscall.Kill(pid, syscall.SIGKILL)
	}
	time.Sleep(c.SessionTimeout() * 3 / 2)
	require.True(t, testproc.IsAlive(pids[0]), "the remaining job is running")

	syscall.Kill(pids[0], syscall.SIGKILL)
	awaitMembers(1)
	time.Sleep(c.SessionTimeout() / 2)
	assert.EqualValues(t, 1, must.Get(c.Stat(t.Context(), "/s/members"))(t).NumChildren, "members before the repair")

	require.NoError(t, os.Symlink("/bin/sh", shell))
	awaitMembers(2)
}

// A departure can move a key between the remaining members, whose new owner may be unable to start it.
func TestSteppingAsideStopsNoJobOfAnotherMember(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	all := []string{"a", "b", "sick"}
	var keys []string
	var moved string
	for n := 4; moved == ""; n++ {
		keys = numberedNames("k", n)
		before, after := shard.Divide(keys, all), shard.Divide(keys, all[:2])
		for _, key := range keys {
			if before[key] != "sick" && before[key] != after[key] {
				moved = key
			}
		}
	}

	for _, departure := range []string{"steps aside", "exits"} {
		t.Run(departure, func(t *testing.T) {
			t.Parallel()

			c := testzk.Dial(t, clustertest.Start(t, 1), 10*time.Second)
			var members sync.WaitGroup
			t.Cleanup(members.Wait)

			var runsOn sync.Map
			awaitOwners := func(want map[string]string) {
				for key, owner := range want {
					testwait.Until(t, key+" runs on "+owner, func() bool { got, _ := runsOn.Load(key); return got == owner })
				}
			}

			fault, endMovedJob := make(chan struct{}), make(chan struct{})
			sickCtx, exit := context.WithCancel(t.Context())
			defer exit()
			for _, name := range all {
				ctx := t.Context()
				if name == "sick" {
					ctx = sickCtx
				}
				do := func(ctx context.Context, key string, lock *recipes.Held) {
					runsOn.Store(key, name)
					defer runsOn.Delete(key)
					var broken, end <-chan struct{}
					if name == "sick" {
						broken = fault
					} else if key == moved {
						end = endMovedJob
					}
					select {
					case <-ctx.Done():
					case <-end:
					case <-broken:
						shard.Command(runner.Command{Argv: []string{"/missing/program"}, IgnoreSignals: true})(ctx, key, lock)
					}
				}
				members.Go(func() { shard.Join(ctx, c, "/s", keys, shard.Options{Name: name, Do: do}) })
			}

			before, after := shard.Divide(keys, all), shard.Divide(keys, all[:2])
			awaitOwners(before)

			if departure == "exits" {
				exit()
				awaitOwners(after)
				return
			}

			close(fault)
			for key, owner := range before {
				if owner == "sick" {
					awaitOwners(map[string]string{key: after[key]})
				}
			}
			testwait.Until(t, "the new owner has requested the lock", func() bool {
				nodes, _, _ := c.Children(t.Context(), shard.Lock("/s", moved))
				return slices.ContainsFunc(nodes, func(node string) bool {
					name, _, _ := c.Get(t.Context(), shard.Lock("/s", moved)+"/"+node)
					return string(name) == after[moved]
				})
			})

			got, _ := runsOn.Load(moved)
			require.Equal(t, before[moved], got, "the member that runs %s", moved)

			endMovedJob <- struct{}{}
			awaitOwners(map[string]string{moved: after[moved]})
		})
	}
}

func TestMembersKeepTheirKeysOnlyIfNoPeerCanStartItsCommand(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	const keys = 3
	c := testzk.Dial(t, clustertest.Start(t, 1), 10*time.Second)
	var members sync.WaitGroup
	t.Cleanup(members.Wait)
	dir := t.TempDir()
	count := func(path string) int { names, _, _ := c.Children(t.Context(), path+"/members"); return len(names) }

	for path, names := range map[string][]string{"/equal": {"a", "b", "c"}, "/spare": {"d", "e", "f", "g"}} {
		for _, name := range names {
			do := shard.Command(runner.Command{Argv: []string{filepath.Join(dir, name)}, IgnoreSignals: true})
			members.Go(func() { shard.Join(t.Context(), c, path, numberedNames("k", keys), shard.Options{Name: name, Do: do}) })
		}
		testwait.Until(t, "all members have joined "+path, func() bool { return count(path) == len(names) })
	}

	time.Sleep(c.SessionTimeout() * 3 / 2)
	assert.Equal(t, keys, count("/equal"), "members during a fault on all hosts")
	assert.GreaterOrEqual(t, count("/spare"), keys, "members during a fault on all hosts, one of which was idle")

	// A command that starts and then fails does not show a broken host.
	require.NoError(t, os.Symlink(testkind.Program(t, "false"), filepath.Join(dir, "a")))
	testwait.Until(t, "the others have stepped aside for a", func() bool { return count("/equal") == 1 })
}
