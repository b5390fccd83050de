package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/recipes"
)

// examine runs all doctor rules against the servers and returns the report.
func examine(t *testing.T, servers string, o Options) *Report {
	t.Helper()
	cfg := ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout}
	o.InLine = recipes.InLine
	reported := Ask(t.Context(), health.Config{Ensemble: cfg}, o.Deep)
	report, err := Examine(t.Context(), testzk.Dial(t, servers), reported, o)
	require.NoError(t, err)
	return report
}

func hasFinding(r *Report, rule, where string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Rule == rule && (f.Where == where || where == "*") })
}

// assertFinding checks that the report contains a problem with the given rule ID and location. The location "*"
// matches any location.
func assertFinding(t *testing.T, r *Report, rule, where string) {
	t.Helper()
	if !hasFinding(r, rule, where) {
		t.Errorf("want a %s finding at %q, got:%s", rule, where, formatReport(r))
	}
}

func formatReport(r *Report) string {
	var b strings.Builder
	for _, f := range r.Findings {
		fmt.Fprintf(&b, "\n%v %s %s: %s", f.Severity, f.Rule, f.Where, f.Evidence)
	}
	for _, u := range r.Unchecked {
		fmt.Fprintf(&b, "\nunchecked %+v", u)
	}
	return b.String()
}

func create(t *testing.T, c *ops.Conn, path string, size int, o ops.CreateOptions) string {
	t.Helper()
	o.Parents = true
	made, err := c.Create(t.Context(), path, make([]byte, size), o)
	require.NoError(t, err)
	return made
}

// createMany creates n znodes whose paths start with path, in batches.
func createMany(t *testing.T, c *ops.Conn, path string, n int, flags int32) {
	t.Helper()
	var batch []wire.MultiOp
	for i := range n {
		batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("%s%d-", path, i), ACL: wire.WorldACL(), Flags: flags}})
		if len(batch) == 1000 || i == n-1 {
			must.Get(c.Multi(t.Context(), batch))(t)
			batch = nil
		}
	}
}

func TestDoctorReportsNoWarningsForHealthyEnsemble(t *testing.T) {
	servers := clustertest.Start(t, 3)
	for range 3 {
		c := testzk.Dial(t, servers)
		create(t, c, "/locks/a/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-", 10, ops.CreateOptions{Ephemeral: true, Sequential: true})
		create(t, c, "/tasks/qn-", 1000, ops.CreateOptions{Sequential: true})
	}

	r := examine(t, servers, Options{Deep: true})

	// The doctor may skip only its "replicas-differ" check, which needs a digest of each server's data. zooctl's
	// built-in server provides no digests, and a new Apache ZooKeeper server has none yet.
	for _, u := range r.Unchecked {
		assert.Equal(t, []string{"replicas-differ"}, u.Rules, "unchecked rules")
	}
	assert.Equal(t, Info, r.Worst(), "worst severity in:%s", formatReport(r))
	assert.GreaterOrEqual(t, r.Znodes, 9, "znodes examined")
	assertFinding(t, r, "open-acl", "/tasks")
}

// The problems include oversized values, leaked sequential znodes and stuck locks.
func TestDoctorReportsProblemsInZnodeTree(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	create(t, c, "/large", 150_000, ops.CreateOptions{})
	create(t, c, "/largest", 900_000, ops.CreateOptions{})
	create(t, c, "/many", 0, ops.CreateOptions{})
	createMany(t, c, "/many/n", 10_001, 0)
	create(t, c, "/leak", 0, ops.CreateOptions{})
	createMany(t, c, "/leak/n", 101, wire.FlagSequential)
	createMany(t, c, "/large-"+strings.Repeat("x", 2000), 500, wire.FlagEphemeral)

	lock := ops.CreateOptions{Ephemeral: true, Sequential: true}
	create(t, c, "/blocked/lock-", 0, ops.CreateOptions{Sequential: true})
	create(t, c, "/blocked/lock-", 0, lock)

	other := testzk.Dial(t, servers)
	create(t, c, "/cycle/a/lock-", 0, lock)
	create(t, other, "/cycle/b/lock-", 0, lock)
	create(t, c, "/cycle/b/lock-", 0, lock)
	create(t, other, "/cycle/a/lock-", 0, lock)

	for range 51 {
		create(t, testzk.Dial(t, servers), "/queue/lock-", 0, lock)
	}

	r := examine(t, servers, Options{Now: time.Now().Add(8 * 24 * time.Hour)})
	for rule, where := range map[string]string{
		"large-znode": "/large", "near-maxbuffer": "/largest", "many-children": "/many", "leaked-sequentials": "/leak",
		"heavy-session": fmt.Sprintf("session 0x%x", uint64(c.SessionID())), "blocked-lock": "/blocked", "lock-cycle": "/cycle/a",
		"long-queue": "/queue", "long-held-lock": "/queue", "no-redundancy": "",
	} {
		assertFinding(t, r, rule, where)
	}
	assert.Equal(t, Critical, r.Worst(), "worst severity")

	again := examine(t, servers, Options{Now: time.Now().Add(8 * 24 * time.Hour), Known: r.Findings})
	assert.Empty(t, again.Findings, "findings that are not in the baseline")
}

// A world-writable lock or queue is reported once, and only if an ancestor has a restricted ACL.
func TestDoctorReportsWorldWritableLocksAndQueues(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	closed := ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}}
	for _, path := range []string{"/team/half/idle", "/team/closed/lock-0000000001"} {
		create(t, c, path, 0, closed)
	}
	for _, path := range []string{
		"/team/a/q/entries/entry-100-0000000000", "/team/a/q/taken", "/team/half/workers", "/team/job.done", "/team/config/x", "/open/lock-0000000001",
	} {
		create(t, c, path, 0, ops.CreateOptions{ACL: wire.WorldACL()})
	}

	var found []string
	for _, f := range examine(t, servers, Options{}).Findings {
		if f.Rule == "open-recipe" {
			found = append(found, f.Where)
		}
	}
	assert.Equal(t, []string{"/team/a/q", "/team/half", "/team/job.done"}, found, "paths with an open-recipe finding")
}

// The test covers short session timeouts, connections that are spread unevenly across servers, and excessive watches.
func TestDoctorReportsProblemsCausedByClients(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: the sessions use the minimum session timeout

	servers := clustertest.Start(t, 3)
	one := testzk.First(servers)
	for i := range 102 {
		c := testzk.Dial(t, one, testzk.Shortest)
		_, _, _, err := c.ExistsW(t.Context(), "/herd")
		require.NoError(t, err)
		if i > 0 {
			continue
		}
		for j := range 100 {
			_, _, _, err := c.ExistsW(t.Context(), fmt.Sprintf("/%s%d", strings.Repeat("x", 90), j))
			require.NoError(t, err)
		}
	}

	r := examine(t, servers, Options{MaxBuffer: 10_000})
	assertFinding(t, r, "short-session", "*")
	assertFinding(t, r, "uneven-connections", one)
	assertFinding(t, r, "watch-herd", "/herd")
	assertFinding(t, r, "heavy-watcher", "*")
}

// The test covers a failed server, an even number of voters, and servers with different tickTime settings.
func TestDoctorReportsEnsembleProblems(t *testing.T) {
	zk := clustertest.New(t, clustertest.Size(3))
	zk.Kill("one")
	var r *Report
	testwait.Until(t, "the quorum-margin rule fires", func() bool {
		r = examine(t, zk.Servers(), Options{})
		return hasFinding(r, "quorum-margin", "")
	})
	assertFinding(t, r, "server-trouble", "*")

	two := clustertest.New(t, clustertest.Size(2))
	assertFinding(t, examine(t, two.Servers(), Options{}), "even-voters", "")

	apart := clustertest.New(t).Servers() + "," + clustertest.New(t, clustertest.Tick(time.Second)).Servers()
	r = examine(t, apart, Options{})
	assertFinding(t, r, "ensemble-down", "")
	assertFinding(t, r, "config-drift", "tickTime")
}

func TestDoctorPredictsHowAServerFailureWouldAffectQuorumAndSessions(t *testing.T) {
	testkind.Timed(t) // timing-sensitive: the session uses the minimum session timeout

	servers := clustertest.Start(t, 3)
	all := strings.Split(servers, ",")
	testzk.Dial(t, all[0], testzk.Shortest)
	s := Ask(t.Context(), health.Config{Ensemble: ops.Config{Servers: all, ConnectTimeout: testwait.Timeout}}, false)

	l, err := s.Lost(all[0])
	require.NoError(t, err, "losing one server") // the lost server is the one that the test's client is connected to
	assert.True(t, l.Serves, "losing one server: Serves")
	assert.Equal(t, 2, l.Left, "losing one server: Left")
	assert.Zero(t, l.Spare, "losing one server: Spare")
	assert.Equal(t, 1, l.Moving, "losing one server: Moving")
	assert.Len(t, l.Expiring, 1, "losing one server: Expiring")

	l, err = s.Lost("leader," + all[0] + "," + all[1] + "," + all[2])
	require.NoError(t, err, "losing all servers")
	assert.False(t, l.Serves, "losing all servers: Serves")
	assert.True(t, l.Elects, "losing all servers: Elects")
	assert.Zero(t, l.Left, "losing all servers: Left")

	_, err = s.Lost("zk9")
	assert.ErrorIs(t, err, ErrNoSuchServer, "Lost error for an unknown server")
}

func TestDoctorReportsZnodesThatItCannotRead(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	create(t, c, "/hidden/below", 0, ops.CreateOptions{})
	create(t, c, "/seen", 200_000, ops.CreateOptions{})
	must.Get(c.SetACL(t.Context(), "/hidden", []wire.ACL{{Perms: wire.PermWrite | wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	defer c.SetACL(t.Context(), "/hidden", wire.WorldACL(), ops.Any) // restore the open ACL, so that the test cleanup can delete /hidden

	none := newServers(&health.Sample{}, health.Verdict{})
	r, err := Examine(context.Background(), c, none, Options{Root: "/"})
	var failures ops.Failures
	require.ErrorAs(t, err, &failures, "Examine error for an unreadable znode")
	require.Len(t, failures, 1, "Examine: failed znodes")
	require.Equal(t, "/hidden", failures[0].Path, "Examine: Path")
	assertFinding(t, r, "large-znode", "/seen")
}

// A znode's sequence counter is too low if a new sequential child could get the same number as an existing child.
func TestDoctorReportsSequenceCounterThatCouldProduceDuplicateNumbers(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	create(t, c, "/healthy/n-", 0, ops.CreateOptions{Sequential: true})
	for _, path := range []string{"/copied/n-0000000001", "/times/1700000000", "/q/taken/entry-100-0000000007", "/ledgers/urL0000000007"} {
		create(t, c, path, 0, ops.CreateOptions{})
	}
	r := examine(t, servers, Options{})
	for path, want := range map[string]bool{"/copied": true, "/healthy": false, "/times": false, "/q/taken": false, "/ledgers": false} {
		assert.Equal(t, want, hasFinding(r, "counter-behind", path), "counter-behind finding at %s in:%s", path, formatReport(r))
	}
}

func TestDoctorReportsOnlyNearlyFullHardQuotas(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	for _, q := range []ops.Quota{
		{Path: "/teams/bytes", SoftZnodes: -1, SoftBytes: -1, HardZnodes: -1, HardBytes: 100},
		{Path: "/teams/znodes", SoftZnodes: -1, SoftBytes: -1, HardZnodes: 2, HardBytes: -1},
		{Path: "/teams/roomy", SoftZnodes: -1, SoftBytes: -1, HardZnodes: 3, HardBytes: 101},
		{Path: "/teams/soft", SoftZnodes: 1, SoftBytes: 1, HardZnodes: -1, HardBytes: -1},
	} {
		create(t, c, q.Path+"/a", 90, ops.CreateOptions{})
		require.NoError(t, c.SetQuota(t.Context(), q))
	}

	for root, want := range map[string][]string{"/": {"/teams/bytes", "/teams/znodes"}, "/teams/bytes/a": {"/teams/bytes"}, "/teams/roomy": nil} {
		var got []string
		for _, f := range examine(t, servers, Options{Root: root}).Findings {
			if f.Rule == "quota-nearly-full" {
				got = append(got, f.Where)
			}
		}
		assert.Equal(t, want, got, "nearly full quotas for the subtree %s", root)
	}
}

func TestDoctorReportsStoredResultsOnlyForPools(t *testing.T) {
	s := newExamination(&Servers{}, Options{})
	for path, children := range map[string][]string{"/pool": {"dead", "done", "given", "leader", "tasks", "waiting", "workers"}, "/app": {"dead", "done"}} {
		parent := &parentZnode{path: path, children: children}
		parent.add(s, &znode{path: path + "/done", stat: ops.Stat{NumChildren: 6000}})
		parent.add(s, &znode{path: path + "/dead", stat: ops.Stat{NumChildren: 6000}})
		s.finishParent(parent)
		assert.Equal(t, path == "/pool", hasFinding(&Report{Findings: s.findings()}, "pool-results", path), "whether %s is reported", path)
	}
}
