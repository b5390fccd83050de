package status_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func connect(t *testing.T) *ops.Conn {
	return clustertest.Dial(t, clustertest.Embedded(t, 1, func(*server.Config) {}))
}

// ids expands H1 to H3 and U1 to U3 to UUIDs without and with hyphens, and #N to a sequence number.
var ids = strings.NewReplacer(
	"H1", strings.Repeat("1", 32), "H2", strings.Repeat("2", 32), "H3", strings.Repeat("3", 32),
	"U1", "11111111-1111-1111-1111-111111111111", "U2", "22222222-2222-2222-2222-222222222222", "U3", "33333333-3333-3333-3333-333333333333",
	"#", "000000000")

// plant creates znodes below root. Each is [~][!]PATH[=VALUE]: with "~" it is ephemeral, and with "!" unreadable.
func plant(t *testing.T, c *ops.Conn, root, znodes string) {
	t.Helper()
	for word := range strings.FieldsSeq(ids.Replace(znodes)) {
		word, ephemeral := strings.CutPrefix(word, "~")
		word, hidden := strings.CutPrefix(word, "!")
		path, value, _ := strings.Cut(word, "=")
		path = ops.Join(root, path)
		if _, err := c.Create(t.Context(), path, []byte(strings.ReplaceAll(value, "␣", " ")), ops.CreateOptions{Parents: true, Ephemeral: ephemeral}); err != nil {
			t.Fatal(err)
		}
		if hidden {
			hide(t, c, path)
		}
	}
}

func hide(t *testing.T, c *ops.Conn, path string) {
	t.Helper()
	acl := wire.WorldACL()
	acl[0].Perms &^= wire.PermRead
	if _, err := c.SetACL(t.Context(), path, acl, ops.Any); err != nil {
		t.Fatal(err)
	}
}

func look(t *testing.T, c *ops.Conn, root string, limit time.Duration) *status.Report {
	t.Helper()
	report, err := status.Collect(t.Context(), c, root, limit)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

var (
	varying     = regexp.MustCompile(`,"(since|oldest|session|trouble|last_success|tried)":"[^"]*"`)
	punctuation = strings.NewReplacer(`"path":`, "", `"kind":`, "", `"state":`, "", `"who":`, "", `"`, "", "{", "", "}", "", ",", " ")
)

// brief returns the JSON of jobs without times and punctuation, and with paths from root on.
func brief(t *testing.T, root string, all []status.Recipe) string {
	t.Helper()
	var lines []string
	for _, j := range all {
		j.Path = strings.TrimPrefix(j.Path, root+"/")
		text, err := json.Marshal(j)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, punctuation.Replace(varying.ReplaceAllString(string(text), "")))
	}
	return strings.Join(lines, "; ")
}

const (
	oldRun   = `{"began":"2020-01-01T00:00:00Z","who":"a"}`
	poolTree = "p/tasks p/waiting p/given p/workers p/leader p/done p/dead"
)

func TestRecipesAreToldFromOtherZnodes(t *testing.T) {
	t.Parallel()
	c := connect(t)
	for i, test := range []struct{ name, znodes, want, unread string }{
		{"a client with three znodes counts once", "~l/_c_U2-lock-#0=a ~l/_c_H2__WRIT__#1=a ~l/H2__lock__#2=a ~l/H1__lock__#3=b", "l lock held holders:[a] waiters:1", ""},
		{"readers share up to a writer", "~l/H1__rlock__#0=a ~l/_c_U2-__READ__#1=b ~l/H3__lock__#2=c ~l/x__rlock__#3=d", "l lock held holders:[a b] waiters:2", ""},
		{"a request to release is no name", "~l/_c_U1-lock-#0=__REVOKE__", "l lock held holders:[] waiters:0", ""},
		{"a lock below a lock", "~l/lock-#0=a ~l/m/lock-#0=b", "l lock held holders:[a] waiters:0; l/m lock held holders:[b] waiters:0", ""},
		{"a holder without a session", "l/lock-#0=a ~l/lock-#1=b", "l lock blocked holders:[a] waiters:1", ""},
		{"sequence numbers have wrapped", "~l/a-lock-2147483647=a ~l/b-lock--2147483648=b", "l lock unknown holders:null since:null oldest:null waiters:null", "l"},
		{"the holder is hidden", "~!l/lock-#0=a ~l/lock-#1=b", "l lock unknown holders:null since:null oldest:null waiters:null", "l/lock-#0"},
		{"Curator's first waiter has a lease", "~s/leases/_c_U1-lease-#0=a ~s/locks/_c_U2-lock-#0=b ~s/leases/_c_U3-lease-#1=b", "s semaphore held holders:[a] waiters:1", ""},
		{"kazoo's semaphore", "s=1 ~s/H1=a ~s-__lock__/H2__lock__#0=b", "s semaphore held holders:[a] waiters:1 permits:1", ""},
		{"folders named like a semaphore's", "app/leases/x ~app/locks/job/lock-#0=a", "app/locks/job lock held holders:[a] waiters:0", ""},
		{"a folder named like a queue's sibling", "~my-zooctl/l/lock-#0=a", "my-zooctl/l lock held holders:[a] waiters:0", ""},
		{"names like records and hits", "upload.done=yes n.tried={} hosts=many hosts/h-1 -zooctl/dead .done", "", ""},
		{"members named like hits", "~g/h-1 ~g/h-2", "g group active members:[h-1 h-2]", ""},
		{"an ephemeral znode among others", "~k/controller k/topics", "", ""},
		{"kazoo's parties", "~p/H1__party__=a ~s/H1-b", "p group active members:[a]; s group active members:[b]", ""},
		{"instances of a service", "~s/U1={}", "s group active members:[U1]", ""},
		{"members that have passed a meeting", "m=2␣1 ~m/U1-#1=a ~m/U2-#2=b", "m barrier waiting members:[b] waiters:1 needed:2", ""},
		{"an open latch", "l=1 l/h-a l/open", "l latch open needed:1 hits:1", ""},
		{"a delay that has ended", "q/entries/entry-100-#0-X q/taken/entry-100-#0-X q/delayed/1000-entry-100-#0-X", "q queue waiting backlog:1 running:0 delayed:0 dead:0 workers:0", ""},
		{"workers of other libraries are not counted", "q/queue-#0 q/queue-|3FFFFFFFFFF|#1", "q queue waiting backlog:1 running:0 delayed:1", ""},
		{"dead items beside an empty queue", "q q-zooctl/dead/letter-#0", "q queue idle backlog:0 running:0 delayed:0 dead:1 workers:0", ""},
		{"claims are hidden", "q/entries/entry-100-#0 !q/taken", "q queue unknown since:null oldest:null backlog:null running:null delayed:null", "q/taken"},
		{"a pool without workers", poolTree + " p/waiting/t", "p pool waiting holders:[] backlog:1 running:0 done:0 dead:0 workers:0", ""},
		{"a try before the last success", "j.done=" + oldRun + " j.tried=" + oldRun, "j once done by:a", ""},
		{"a hidden folder", "!secret", "", "secret"},
	} {
		t.Run(test.name, func(t *testing.T) {
			root := fmt.Sprint("/", i)
			plant(t, c, root, test.znodes)
			report := look(t, c, root, 0)
			if got, want := brief(t, root, report.Jobs), ids.Replace(test.want); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
			var unread []string
			for _, e := range report.Unread {
				unread = append(unread, strings.TrimPrefix(e.Path, root+"/"))
			}
			if !slices.Equal(unread, strings.Fields(ids.Replace(test.unread))) || (unread != nil && report.Verdict() == status.VerdictOK) {
				t.Errorf("unread: %q, verdict %s", unread, report.Verdict())
			}
		})
	}
}

func TestOnlyWorkCanBeTooOld(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/", "~lock/lock-#0 ~leader/a-latch-#0 ~leader/b-latch-#1 ~group/a closed=2 closed/h-a open=1 open/h-a ~round/U1 "+
		`q/qn-#0 later/queue-|3FFFFFFFFFF|#0 daily.done=`+oldRun+` never.tried=`+oldRun+` setup.done={"began":"2020-01-01T00:00:00Z","once":true} `+poolTree+" p/waiting/t")
	troubled := func(limit time.Duration) (paths []string) {
		for _, j := range look(t, c, "/", limit).UnhealthyRecipes() {
			paths = append(paths, j.Path)
		}
		return paths
	}
	for limit, want := range map[time.Duration]string{0: "", time.Hour: "/daily /never", time.Nanosecond: "/closed /daily /lock /never /p /q /round"} {
		if got := strings.Join(troubled(limit), " "); got != want {
			t.Errorf("older than %v: %s; want %s", limit, got, want)
		}
	}
}

func TestRecordsAreFoundBesideAPathWithAHiddenParent(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/locks", "job.done="+oldRun+" job.0123456789ab.done="+oldRun+" job2.done="+oldRun)
	if got := brief(t, "/locks", look(t, c, "/locks/job", 0).Jobs); got != "job once done by:a; job.0123456789ab once done by:a" {
		t.Error(got)
	}
	hide(t, c, "/locks")
	if got := brief(t, "/locks", look(t, c, "/locks/job", 0).Jobs); got != "job once done by:a" {
		t.Error(got)
	}
}

func TestAHiddenRecipeIsNotGone(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/t", "~a/l/lock-#0=a ~b/lock-#0=b ~c/lock-#0=c")
	var changes status.Changes
	changes.Next(look(t, c, "/t", 0))
	hide(t, c, "/t/a")
	if err := c.Delete(t.Context(), "/t/b/lock-0000000000", ops.Any); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"a/l lock unknown; b lock gone", ""} {
		if got := brief(t, "/t", changes.Next(look(t, c, "/t", 0))); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// createMany creates n znodes with a number in their paths.
func createMany(t *testing.T, c *ops.Conn, format string, n int, opts ops.CreateOptions) {
	var writes []wire.MultiOp
	for i := range n {
		writes = append(writes, ops.CreateOp(fmt.Sprintf(format, i), nil, opts))
	}
	for _, batch := range c.Batches(writes) {
		if err := c.Commit(t.Context(), batch); err != nil {
			t.Fatal(err)
		}
	}
}

// cost returns a report, and the number of znodes that were asked for in multiReads and singly.
func cost(t *testing.T, c *ops.Conn, root string) (report *status.Report, together, singly int) {
	var inMulti, alone atomic.Int32
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		inMulti.Add(int32(len(r.Ops)))
		if r.Path != "" {
			alone.Add(1)
		}
		return faultproxy.Fate{}
	}})
	report = look(t, clustertest.Dial(t, proxy.Addr), root, 0)
	return report, int(inMulti.Load()), int(alone.Load())
}

func TestALongQueueCostsFewRequests(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	c := connect(t)
	plant(t, c, "/q", "taken entries/entry-900-#0")
	first, err := c.Stat(t.Context(), "/q/entries/entry-900-0000000000")
	if err != nil {
		t.Fatal(err)
	}
	clustertest.Until(t, "the next millisecond", func() bool { return time.Now().UnixMilli() > first.Ctime })
	createMany(t, c, "/q/entries/entry-100-1%09d", 99_999, ops.CreateOptions{})
	for _, root := range []string{"/", "/q/entries"} {
		report, together, singly := cost(t, c, root)
		if got := brief(t, "", report.Jobs); got != "q queue waiting backlog:100000 running:0 delayed:0" || together+singly > 40 {
			t.Fatalf("%s, from %d znodes", got, together+singly)
		}
		if oldest, _ := report.Jobs[0].Oldest.Get(); !oldest.Equal(first.Created()) {
			t.Errorf("the oldest item is of %v, not of %v", first.Created(), oldest)
		}
	}
}

func TestOtherZnodesAreOnlyListed(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/t", "a b")
	createMany(t, c, "/t/a/%d", 1000, ops.CreateOptions{})
	createMany(t, c, "/t/b/%d", 1000, ops.CreateOptions{})
	if report, together, singly := cost(t, c, "/t"); len(report.Jobs) > 0 || together > 2010 || singly > 10 {
		t.Errorf("%v, from %d znodes in multiReads and %d others", report.Jobs, together, singly)
	}
}

func TestFoldersOfOneShapeAreSampled(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/t", "data groups ~z/other/member")
	createMany(t, c, "/t/data/%d", 2000, ops.CreateOptions{})
	createMany(t, c, "/t/data/%d/state", 2000, ops.CreateOptions{})
	if report, _, singly := cost(t, c, "/t"); len(report.Jobs) != 1 || singly > 300 {
		t.Errorf("%v, from %d single requests", report.Jobs, singly)
	}
	createMany(t, c, "/t/groups/%d", 600, ops.CreateOptions{})
	createMany(t, c, "/t/groups/%d/member", 600, ops.CreateOptions{Ephemeral: true})
	if n := len(look(t, c, "/t", 0).Jobs); n != 601 {
		t.Errorf("%d groups", n)
	}
}

func TestAHolderThatLeavesIsNoFreeLock(t *testing.T) {
	t.Parallel()
	c := connect(t)
	plant(t, c, "/l", "~lock-#0=first")
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData && r.Path == "/l/lock-0000000000" {
			next := ops.CreateOp("/l/lock-0000000001", []byte("next"), ops.CreateOptions{Ephemeral: true})
			if _, err := c.Multi(t.Context(), []wire.MultiOp{ops.DeleteOp(r.Path, ops.Any), next}); err != nil {
				t.Error(err)
			}
		}
		return faultproxy.Fate{}
	}})
	if got := brief(t, "", look(t, clustertest.Dial(t, proxy.Addr), "/l", 0).Jobs); got != "l lock held holders:[next] waiters:0" {
		t.Error(got)
	}
}
