//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const listIdleJobs = "find /jobs --depth 1 --idle 1h"

func TestIdleSelectsOnlyTheDeadInstanceOfEachApplication(t *testing.T) {
	t.Parallel()
	layouts := []struct {
		search     string
		instance   string // a format for the root of one instance
		persistent []string
		ephemeral  string
	}{
		{"/clickhouse/backups --depth 1", "/clickhouse/backups/backup-%s", []string{"file_infos/1", "stage/started"}, "stage/alive|h1"},
		{"/clickhouse/tables --depth 2", "/clickhouse/tables/01/%s", []string{"metadata", "log/log-0000000000", "replicas/r1/queue"}, "replicas/r1/is_active"},
		{"/solr/collections --depth 1", "/solr/collections/%s", []string{"state.json", "terms/shard1"}, "leader_elect/shard1/election/n_0"},
		{"/flink --depth 1", "/flink/application_%s", []string{"jobgraphs/j", "jobs/j/checkpoints/1"}, "leader/latch/l-0"},
		{"/consumers --depth 1", "/consumers/%s", []string{"offsets/t/0", "owners/t"}, "ids/c1"},
		{"/dubbo --depth 1 --name *.*", "/dubbo/com.x.%s", []string{"routers", "configurators"}, "providers/p"},
		{"/locks --depth 1", "/locks/%s", []string{"locks"}, "leases/lease-0"},
	}

	servers := clustertest.Start(t, 1)
	for _, layout := range layouts {
		f := newIdleFixture(t, servers)
		start := func(name string) (root, owner string) {
			root = fmt.Sprintf(layout.instance, name)
			for _, path := range layout.persistent {
				f.add(root + "/" + path)
			}
			f.addOwner(root + "/" + layout.ephemeral)
			return root, root + "/" + layout.ephemeral
		}

		f.add("/dubbo/config/dubbo.properties")
		_, restartingOwner := start("restarting")
		dead, deadOwner := start("dead")
		f.remove(deadOwner)
		start("live")
		f.setClock(0)
		f.remove(restartingOwner)
		before := f.snapshot()

		line := "find " + layout.search + " --idle 1h"
		assert.Equal(t, dead+"\n", f.zooctl(0, line+" --quiet"), "output of %q", line)
		f.zooctl(0, line+" --delete")
		f.requireTree(before.without(dead), line+" --delete")
		f.undo()
		f.requireTree(before, "undo")
	}
}

func TestIdleSkipsSubtreesWithAnOwnerOrARecentWrite(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	for _, job := range []string{"created", "deleted", "owned", "read", "set"} {
		f.add("/jobs/" + job + "/stage/1")
	}
	f.addOwner("/jobs/owned/stage/owner")

	f.setClock(0)
	f.add("/jobs/created/stage/2")
	f.remove("/jobs/deleted/stage/1")
	f.mustRun("set /jobs/set/stage/1 new")
	f.mustRun("get /jobs/read/stage/1")

	assert.Equal(t, "/jobs/read\n", f.zooctl(0, listIdleJobs), "output, which should have no notice")
}

func TestIdleSkipsASubtreeWithAnUnreadableZnode(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))

	// The later write shows that /jobs/b is old, so only the ACL keeps it out of the list.
	f.add("/jobs/b/secret", "/jobs/a/config")
	must.Get(f.other.SetACL(t.Context(), "/one/jobs/b/secret", []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAdmin}}, ops.Any))(t)

	d := &dialog{}
	f.expectExit(77, f.viaProxy(listIdleJobs), d)
	assert.Equal(t, "/jobs/a\n", d.stdout.String(), "matches")
}

func TestIdleNamesDeletionsThatItCannotDate(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.addJobs()
	f.remove("/jobs/b/stage/1")
	f.remove("/jobs/c/stage/1")
	f.add("/elsewhere")

	output := f.zooctl(0, listIdleJobs+" --delete")
	assert.Equal(t, 1, strings.Count(output, "--idle leaves out /jobs/b, /jobs/c: "), "notices in:\n%s", output)
	assert.Equal(t, []string{"b", "c"}, f.jobs(), "remaining jobs")

	output = f.zooctl(0, "find / --depth 2 --path /jobs/* --idle 1h")
	assert.Equal(t, "/jobs/b\n/jobs/c\n", output, "output of a search that also reads the later write")
}

func TestIdleDistrustsAClockThatWasWrongForSomeWrites(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	t.Run("behind", func(t *testing.T) {
		f := newIdleFixture(t, servers)
		f.addJobs()
		f.setClock(0)
		f.add("/jobs/a/recent")
		f.remove("/jobs/b/stage/1")
		f.setClock(longAgo)
		f.add("/jobs/misdated")

		assert.Contains(t, f.zooctl(0, listIdleJobs+" --delete"), "--idle leaves out /jobs/b, /jobs/misdated: ", "output")
		assert.Equal(t, []string{"a", "b", "misdated"}, f.jobs(), "remaining jobs")
	})

	t.Run("ahead", func(t *testing.T) {
		f := newIdleFixture(t, servers)
		f.add("/jobs/earlier")
		f.setClock(-longAgo)
		f.add("/jobs/misdated")
		f.setClock(longAgo)
		f.add("/jobs/later")

		assert.Contains(t, f.zooctl(0, listIdleJobs+" --delete"), "--idle leaves out /jobs/later: ", "output")
		assert.Equal(t, []string{"later", "misdated"}, f.jobs(), "remaining jobs")
	})
}

// The walk has read the parent of the ephemeral znode before the owner exits, so it does not see the new pzxid.
func TestIdleSkipsASubtreeWhoseOwnerExitsDuringTheWalk(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.addOwner("/jobs/b/owners/me")
	f.add("/jobs/a/config")
	f.setClock(0)

	owner := f.other.Absolute("/one/jobs/b/owners/me")
	readsOwner := func(r faultproxy.Request) bool {
		return r.Path == owner || slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return op.Path == owner })
	}
	reads := f.atRequest(1, readsOwner, func() faultproxy.Fate {
		assert.NoError(t, f.other.Delete(t.Context(), "/one/jobs/b/owners/me", ops.Any), "the owner's exit")
		return forward()
	})

	assert.Equal(t, "/jobs/a\n", f.zooctl(0, listIdleJobs), "output")
	assert.NotZero(t, reads(), "reads of the ephemeral znode")
}

func TestIdleIgnoresTheServersOwnZnodes(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.add("/jobs/a")
	jobs := f.other.Absolute("/one/jobs")
	line := "find /zookeeper " + jobs + " --depth 1 --idle 1h --servers " + f.proxy
	assert.Equal(t, jobs+"/a\n", f.outputOf(0, line), "output if the servers' znodes look old")

	f.mu.Lock()
	f.editStat = func(path string, stat *wire.Stat) {
		if path == "/zookeeper/config" {
			stat.Mzxid, stat.Mtime = 0, time.Now().UnixMilli()
		}
	}
	f.mu.Unlock()
	assert.Equal(t, jobs+"/a\n", f.outputOf(0, line), "output after an election")
}

func TestIdleTreatsPlaceholdersAndContainersAsPartsOfTheirSubtree(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.add("/jobs/" + recipelayout.Placeholder)
	must.Get(f.other.Create(t.Context(), "/one/jobs/lock", nil, ops.CreateOptions{Container: true}))(t)
	f.add("/jobs/lock/" + recipelayout.Placeholder)
	before := f.snapshot()

	assert.Equal(t, "/jobs/lock\n", f.zooctl(0, listIdleJobs), "matches")
	assert.Equal(t, "/jobs/lock\n", f.zooctl(0, listIdleJobs+" --children =0"), "matches without children")
	f.zooctl(0, listIdleJobs+" --delete")
	f.requireTree(before.without("/jobs/lock"), "--delete")
}

func TestIdleListsWithOneWalk(t *testing.T) {
	t.Parallel()
	f := newIdleFixture(t, clustertest.Start(t, 1))
	f.addJobs()
	requestsOf := func(line string) int {
		count := f.atRequest(0, isZnodeRequest, forward)
		f.zooctl(0, line)
		return count()
	}

	assert.Equal(t, requestsOf("find /jobs --older 1h"), requestsOf(listIdleJobs), "requests of --idle, compared with --older")
}

func TestIdleOnlyListsOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	o := newKeeperOperator(t)
	o.create("/one/jobs/a/config", "value")
	before := o.snapshot()
	search := "find /jobs --depth 1 --idle 0s --servers " + o.other.Server() + o.other.Absolute("/one")

	output := o.outputOf(0, search)
	assert.Contains(t, output, "/jobs/a\n", "listing")
	assert.Contains(t, output, "ClickHouse Keeper does not record deletions", "listing")

	for _, action := range []string{" -- true", " --delete --dry-run", " --delete"} {
		output = o.outputOf(69, search+action)
		assert.Contains(t, output, "ClickHouse Keeper does not record deletions", "output with%s", action)
		o.requireTree(before, search+action)
	}

	hinttest.Follow(t, "znode.checkIdleList", output, "PATH=/jobs/a")
	o.requireTree(before.without("/jobs/a"), "the suggested command")

	o.create("/one/jobs/b", "value")
	o.mustRun("find /jobs --min-depth 1 --older 0s --delete")
	o.requireTree(before.without("/jobs/a"), "find --older --delete")
}

func TestIdleDeletesNothingIfKindOfServerIsUnknown(t *testing.T) {
	t.Parallel()
	o := newKeeperOperator(t)
	o.create("/one/jobs/a/config", "value")
	before := o.snapshot()

	proxy := faultproxy.New(t, o.other.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Path == "/keeper/api_version" {
			return faultproxy.Fate{Code: wire.CodeBadArguments}
		}
		return faultproxy.Fate{}
	}})
	line := "find /jobs --depth 1 --idle 0s --delete --servers " + proxy.Addr + o.other.Absolute("/one")
	assert.NotZero(t, o.run(line, &dialog{}), "exit code of %s", line)
	o.requireTree(before, line)

	listing := strings.Replace(line, " --delete", "", 1)
	assert.Zero(t, o.run(listing, &dialog{}), "exit code of %s", listing)
}
