package status_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func connect(t *testing.T) *ops.Conn {
	return testzk.Dial(t, testzk.Embedded(t, 1, func(*server.Config) {}))
}

// ids expands the placeholders in test cases: H1 to H3 become UUIDs without hyphens, U1 to U3 become UUIDs with
// hyphens, and #N becomes a sequence number.
var ids = strings.NewReplacer(
	"H1", strings.Repeat("1", 32), "H2", strings.Repeat("2", 32), "H3", strings.Repeat("3", 32),
	"U1", "11111111-1111-1111-1111-111111111111", "U2", "22222222-2222-2222-2222-222222222222", "U3", "33333333-3333-3333-3333-333333333333",
	"#", "000000000")

// createZnodes creates znodes below root. Each is written as [~][!]PATH[=VALUE], where "~" means ephemeral and "!"
// means unreadable.
func createZnodes(t *testing.T, c *ops.Conn, root, znodes string) {
	t.Helper()
	for word := range strings.FieldsSeq(ids.Replace(znodes)) {
		word, ephemeral := strings.CutPrefix(word, "~")
		word, hidden := strings.CutPrefix(word, "!")
		path, value, _ := strings.Cut(word, "=")
		path = ops.Join(root, path)
		must.Get(c.Create(t.Context(), path, []byte(strings.ReplaceAll(value, "␣", " ")), ops.CreateOptions{Parents: true, Ephemeral: ephemeral}))(t)
		if hidden {
			makeUnreadable(t, c, path)
		}
	}
}

func makeUnreadable(t *testing.T, c *ops.Conn, path string) {
	t.Helper()
	acl := wire.WorldACL()
	acl[0].Perms &^= wire.PermRead
	must.Get(c.SetACL(t.Context(), path, acl, ops.Any))(t)
}

func collect(t *testing.T, c *ops.Conn, root string, limit time.Duration) *status.Report {
	t.Helper()
	report, err := status.Collect(t.Context(), c, root, limit)
	require.NoError(t, err)
	return report
}

var (
	varying     = regexp.MustCompile(`,"(since|oldest|session|trouble|last_success|tried)":"[^"]*"`)
	punctuation = strings.NewReplacer(`"path":`, "", `"kind":`, "", `"state":`, "", `"who":`, "", `"`, "", "{", "", "}", "", ",", " ")
)

// summarize returns a one-line description of the given locks, queues and other recipes. It omits timestamps and makes
// paths relative to root.
func summarize(t *testing.T, root string, all []status.Recipe) string {
	t.Helper()
	var lines []string
	for _, j := range all {
		j.Path = strings.TrimPrefix(j.Path, root+"/")
		text, err := json.Marshal(j)
		require.NoError(t, err)
		lines = append(lines, punctuation.Replace(varying.ReplaceAllString(string(text), "")))
	}
	return strings.Join(lines, "; ")
}

const (
	oldRun   = `{"began":"2020-01-01T00:00:00Z","who":"a"}`
	poolTree = "p/tasks p/waiting p/given p/workers p/leader p/done p/dead"
)

func TestStatusIdentifiesRecipesByTheirZnodeLayout(t *testing.T) {
	t.Parallel()
	c := connect(t)

	for i, test := range []struct{ name, znodes, want, unread string }{
		{"a client with three znodes counts once", "~l/_c_U2-lock-#0=a ~l/_c_H2__WRIT__#1=a ~l/H2__lock__#2=a ~l/H1__lock__#3=b", "l lock held holders:[a] waiters:1", ""},
		{"readers ahead of a writer share the lock", "~l/H1__rlock__#0=a ~l/_c_U2-__READ__#1=b ~l/H3__lock__#2=c ~l/x__rlock__#3=d", "l lock held holders:[a b] waiters:2", ""},
		{"a revocation request is not a holder name", "~l/_c_U1-lock-#0=__REVOKE__", "l lock held holders:[] waiters:0", ""},
		{"a lock below a lock", "~l/lock-#0=a ~l/m/lock-#0=b", "l lock held holders:[a] waiters:0; l/m lock held holders:[b] waiters:0", ""},
		{"a holder without a session", "l/lock-#0=a ~l/lock-#1=b", "l lock blocked holders:[a] waiters:1", ""},
		{"sequence numbers have wrapped", "~l/a-lock-2147483647=a ~l/b-lock--2147483648=b", "l lock unknown holders:null since:null oldest:null waiters:null", "l"},
		{"the holder is unreadable", "~!l/lock-#0=a ~l/lock-#1=b", "l lock unknown holders:null since:null oldest:null waiters:null", "l/lock-#0"},
		{"Curator's first waiter has a lease", "~s/leases/_c_U1-lease-#0=a ~s/locks/_c_U2-lock-#0=b ~s/leases/_c_U3-lease-#1=b", "s semaphore held holders:[a] waiters:1", ""},
		{"kazoo's semaphore", "s=1 ~s/H1=a ~s-__lock__/H2__lock__#0=b", "s semaphore held holders:[a] waiters:1 permits:1", ""},
		{"znodes that only resemble a semaphore", "app/leases/x ~app/locks/job/lock-#0=a", "app/locks/job lock held holders:[a] waiters:0", ""},
		{"a znode that only resembles queue metadata", "~my-zooctl/l/lock-#0=a", "my-zooctl/l lock held holders:[a] waiters:0", ""},
		{"znodes that only resemble run records and latches", "upload.done=yes n.tried={} hosts=many hosts/h-1 -zooctl/dead .done", "", ""},
		{"group members named like latch entries", "~g/h-1 ~g/h-2", "g group active members:[h-1 h-2]", ""},
		{"an ephemeral znode among others", "~k/controller k/topics", "", ""},
		{"kazoo's parties", "~p/H1__party__=a ~s/H1-b", "p group active members:[a]; s group active members:[b]", ""},
		{"instances of a service", "~s/U1={}", "s group active members:[U1]", ""},
		{"members that have passed a barrier", "m=2␣1 ~m/U1-#1=a ~m/U2-#2=b", "m barrier waiting members:[b] waiters:1 needed:2", ""},
		{"an open latch", "l=1 l/h-a l/open", "l latch open needed:1 hits:1", ""},
		{"a delay that has ended", "q/entries/entry-100-#0-X q/taken/entry-100-#0-X q/delayed/1000-entry-100-#0-X", "q queue waiting backlog:1 running:0 delayed:0 dead:0 workers:0", ""},
		{"workers of other libraries are not counted", "q/queue-#0 q/queue-|3FFFFFFFFFF|#1", "q queue waiting backlog:1 running:0 delayed:1", ""},
		{"dead items beside an empty queue", "q q-zooctl/dead/letter-#0", "q queue idle backlog:0 running:0 delayed:0 dead:1 workers:0", ""},
		{"claims are unreadable", "q/entries/entry-100-#0 !q/taken", "q queue unknown since:null oldest:null backlog:null running:null delayed:null", "q/taken"},
		{"a pool without workers", poolTree + " p/waiting/t", "p pool waiting holders:[] backlog:1 running:0 done:0 dead:0 workers:0", ""},
		{"an attempt before the last success", "j.done=" + oldRun + " j.tried=" + oldRun, "j once done by:a", ""},
		{"an unreadable parent", "!secret", "", "secret"},
	} {
		t.Run(test.name, func(t *testing.T) {
			root := fmt.Sprint("/", i)
			createZnodes(t, c, root, test.znodes)

			report := collect(t, c, root, 0)
			got, want := summarize(t, root, report.Jobs), ids.Replace(test.want)
			assert.Equal(t, want, got, "recipes found by Collect")

			var unread []string
			for _, e := range report.Unread {
				unread = append(unread, strings.TrimPrefix(e.Path, root+"/"))
			}
			assert.Equal(t, ids.Replace(test.unread), strings.Join(unread, " "), "unreadable znodes in the report")
			if unread != nil {
				assert.NotEqual(t, status.VerdictOK, report.Verdict(), "verdict with unreadable znodes")
			}
		})
	}
}

// Election leaders and group members are expected to be long-lived, so their age must not make them unhealthy.
func TestStatusReportsOldLocksAndQueueItemsAsUnhealthy(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/", "~lock/lock-#0 ~leader/a-latch-#0 ~leader/b-latch-#1 ~group/a closed=2 closed/h-a open=1 open/h-a ~round/U1 "+
		`q/qn-#0 later/queue-|3FFFFFFFFFF|#0 daily.done=`+oldRun+` never.tried=`+oldRun+` setup.done={"began":"2020-01-01T00:00:00Z","once":true} `+poolTree+" p/waiting/t")

	unhealthyPaths := func(limit time.Duration) (paths []string) {
		for _, j := range collect(t, c, "/", limit).UnhealthyRecipes() {
			paths = append(paths, j.Path)
		}
		return paths
	}

	for limit, want := range map[time.Duration]string{0: "", time.Hour: "/daily /never", time.Nanosecond: "/closed /daily /lock /never /p /q /round"} {
		assert.Equal(t, want, strings.Join(unhealthyPaths(limit), " "), "unhealthyPaths, older than %v", limit)
	}
}

func TestStatusShowsCompletedJobEvenIfParentZnodeIsUnreadable(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/locks", "job.done="+oldRun+" job.0123456789ab.done="+oldRun+" job2.done="+oldRun)
	assert.Equal(t, "job once done by:a; job.0123456789ab once done by:a", summarize(t, "/locks", collect(t, c, "/locks/job", 0).Jobs), "recipes with a readable parent")
	makeUnreadable(t, c, "/locks")
	assert.Equal(t, "job once done by:a", summarize(t, "/locks", collect(t, c, "/locks/job", 0).Jobs), "recipes with an unreadable parent")
}

func TestLockThatBecomesUnreadableIsReportedAsUnknownRatherThanDeleted(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/t", "~a/l/lock-#0=a ~b/lock-#0=b ~c/lock-#0=c")
	var changes status.Changes
	changes.Next(collect(t, c, "/t", 0))

	makeUnreadable(t, c, "/t/a")
	require.NoError(t, c.Delete(t.Context(), "/t/b/lock-0000000000", ops.Any))

	for _, want := range []string{"a/l lock unknown; b lock gone", ""} {
		assert.Equal(t, want, summarize(t, "/t", changes.Next(collect(t, c, "/t", 0))), "changes since the previous report")
	}
}

// createMany creates n znodes. The path of znode i is fmt.Sprintf(format, i).
func createMany(t *testing.T, c *ops.Conn, format string, n int, opts ops.CreateOptions) {
	var writes []wire.MultiOp
	for i := range n {
		writes = append(writes, ops.CreateOp(fmt.Sprintf(format, i), nil, opts))
	}
	for _, batch := range c.Batches(writes) {
		require.NoError(t, c.Commit(t.Context(), batch))
	}
}

// collectAndCountReads returns a report, and the numbers of znodes that were read in batches and individually.
func collectAndCountReads(t *testing.T, c *ops.Conn, root string) (report *status.Report, batched, singly int) {
	var inMulti, alone atomic.Int32
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		inMulti.Add(int32(len(r.Ops)))
		if r.Path != "" {
			alone.Add(1)
		}
		return faultproxy.Fate{}
	}})
	report = collect(t, testzk.Dial(t, proxy.Addr), root, 0)
	return report, int(inMulti.Load()), int(alone.Load())
}

func TestStatusOfLongQueueNeedsFewRequests(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	c := connect(t)
	createZnodes(t, c, "/q", "taken entries/entry-900-#0")
	first, err := c.Stat(t.Context(), "/q/entries/entry-900-0000000000")
	require.NoError(t, err)
	testwait.Until(t, "the clock has advanced by a millisecond", func() bool { return time.Now().UnixMilli() > first.Ctime })
	createMany(t, c, "/q/entries/entry-100-1%09d", 99_999, ops.CreateOptions{})

	for _, root := range []string{"/", "/q/entries"} {
		report, batched, singly := collectAndCountReads(t, c, root)
		got := summarize(t, "", report.Jobs)
		require.Equal(t, "q queue waiting backlog:100000 running:0 delayed:0", got, "Collect %s: recipes found", root)
		require.LessOrEqual(t, batched+singly, 40, "Collect %s: number of reads", root)
		if oldest, _ := report.Jobs[0].Oldest.Get(); !oldest.Equal(first.Created()) {
			t.Errorf("the oldest item was created at %v, want %v", oldest, first.Created())
		}
	}
}

func TestStatusReadsOrdinaryZnodesInBatches(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/t", "a b")
	createMany(t, c, "/t/a/%d", 1000, ops.CreateOptions{})
	createMany(t, c, "/t/b/%d", 1000, ops.CreateOptions{})

	report, batched, singly := collectAndCountReads(t, c, "/t")
	assert.Empty(t, report.Jobs, "Collect /t: Jobs")
	assert.LessOrEqual(t, batched, 2010, "Collect /t: batched reads")
	assert.LessOrEqual(t, singly, 10, "Collect /t: individual reads")
}

func TestStatusOfLargeTreeNeedsFewUnbatchedReads(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/t", "data groups ~z/other/member")
	createMany(t, c, "/t/data/%d", 2000, ops.CreateOptions{})
	createMany(t, c, "/t/data/%d/state", 2000, ops.CreateOptions{})

	report, _, singly := collectAndCountReads(t, c, "/t")
	assert.Len(t, report.Jobs, 1, "Collect /t: Jobs")
	assert.LessOrEqual(t, singly, 300, "Collect /t: individual reads")

	createMany(t, c, "/t/groups/%d", 600, ops.CreateOptions{})
	createMany(t, c, "/t/groups/%d/member", 600, ops.CreateOptions{Ephemeral: true})
	assert.Equal(t, 601, len(collect(t, c, "/t", 0).Jobs), "number of groups")
}

func TestStatusReportsNewHolderAfterConcurrentLockHandover(t *testing.T) {
	t.Parallel()
	c := connect(t)
	createZnodes(t, c, "/l", "~lock-#0=first")

	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData && r.Path == "/l/lock-0000000000" {
			next := ops.CreateOp("/l/lock-0000000001", []byte("next"), ops.CreateOptions{Ephemeral: true})
			_, err := c.Multi(t.Context(), []wire.MultiOp{ops.DeleteOp(r.Path, ops.Any), next})
			assert.NoError(t, err, "transferring the lock to the next holder")
		}
		return faultproxy.Fate{}
	}})

	assert.Equal(t, "l lock held holders:[next] waiters:0", summarize(t, "", collect(t, testzk.Dial(t, proxy.Addr), "/l", 0).Jobs), "lock status after the handover")
}
