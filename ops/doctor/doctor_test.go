package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
)

// examine examines servers through a session on one of those that serve.
func examine(t *testing.T, servers string, o Options) *Report {
	t.Helper()
	cfg := ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: time.Minute}
	o.Root, o.InLine = "/", recipes.InLine
	reported := Ask(t.Context(), health.Config{Ensemble: cfg}, o.Deep)
	report, err := Examine(t.Context(), clustertest.Dial(t, servers), reported, o)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func has(r *Report, rule, where string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Rule == rule && (f.Where == where || where == "*") })
}

// fires fails the test unless a rule has found something at a place, or anywhere for "*".
func fires(t *testing.T, r *Report, rule, where string) {
	t.Helper()
	if !has(r, rule, where) {
		t.Errorf("%s has not found %q: %s", rule, where, text(r))
	}
}

func text(r *Report) string {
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
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// fill creates n znodes below a path, many in a transaction.
func fill(t *testing.T, c *ops.Conn, path string, n int, flags int32) {
	t.Helper()
	var batch []wire.MultiOp
	for i := range n {
		batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("%s%d-", path, i), ACL: wire.WorldACL(), Flags: flags}})
		if len(batch) == 1000 || i == n-1 {
			if _, err := c.Multi(t.Context(), batch); err != nil {
				t.Fatal(err)
			}
			batch = nil
		}
	}
}

func TestHealthyEnsembleHasNothingWorseThanInfo(t *testing.T) {
	servers := clustertest.Start(t, 3)
	for range 3 {
		c := clustertest.Dial(t, servers)
		create(t, c, "/locks/a/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-", 10, ops.CreateOptions{Ephemeral: true, Sequential: true})
		create(t, c, "/tasks/qn-", 1000, ops.CreateOptions{Sequential: true})
	}
	r := examine(t, servers, Options{Deep: true})
	// Embedded servers have no checksums, and Apache ZooKeeper has none for its first transactions.
	others := slices.ContainsFunc(r.Unchecked, func(u Unchecked) bool { return !slices.Equal(u.Rules, []string{"replicas-differ"}) })
	if r.Worst() != Info || r.Znodes < 9 || others {
		t.Error(r.Znodes, text(r))
	}
	fires(t, r, "open-acl", "/tasks")
}

func TestTreeRulesFire(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	create(t, c, "/large", 150_000, ops.CreateOptions{})
	create(t, c, "/largest", 900_000, ops.CreateOptions{})
	create(t, c, "/many", 0, ops.CreateOptions{})
	fill(t, c, "/many/n", 10_001, 0)
	create(t, c, "/leak", 0, ops.CreateOptions{})
	fill(t, c, "/leak/n", 101, wire.FlagSequential)
	fill(t, c, "/large-"+strings.Repeat("x", 2000), 500, wire.FlagEphemeral)

	lock := ops.CreateOptions{Ephemeral: true, Sequential: true}
	create(t, c, "/blocked/lock-", 0, ops.CreateOptions{Sequential: true})
	create(t, c, "/blocked/lock-", 0, lock)
	other := clustertest.Dial(t, servers)
	create(t, c, "/cycle/a/lock-", 0, lock)
	create(t, other, "/cycle/b/lock-", 0, lock)
	create(t, c, "/cycle/b/lock-", 0, lock)
	create(t, other, "/cycle/a/lock-", 0, lock)
	for range 51 {
		create(t, clustertest.Dial(t, servers), "/queue/lock-", 0, lock)
	}

	r := examine(t, servers, Options{Now: time.Now().Add(8 * 24 * time.Hour)})
	for rule, where := range map[string]string{
		"large-znode": "/large", "near-maxbuffer": "/largest", "many-children": "/many", "leaked-sequentials": "/leak",
		"heavy-session": fmt.Sprintf("session 0x%x", uint64(c.SessionID())), "blocked-lock": "/blocked", "lock-cycle": "/cycle/a",
		"long-queue": "/queue", "long-held-lock": "/queue", "no-redundancy": "",
	} {
		fires(t, r, rule, where)
	}
	if r.Worst() != Critical {
		t.Error(r.Worst())
	}
	if again := examine(t, servers, Options{Now: time.Now().Add(8 * 24 * time.Hour), Known: r.Findings}); len(again.Findings) != 0 {
		t.Errorf("with a baseline: %s", text(again))
	}
}

func TestOpenRecipesBelowClosedZnodesAreFoundOnce(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	closed := ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}}
	for _, path := range []string{"/team/half/idle", "/team/closed/lock-0000000001"} {
		create(t, c, path, 0, closed)
	}
	for _, path := range []string{
		"/team/a/q/entries/entry-100-0000000000", "/team/a/q/taken", "/team/half/workers", "/team/job.done", "/team/config/x", "/open/lock-0000000001",
	} {
		create(t, c, path, 0, ops.CreateOptions{})
	}
	var found []string
	for _, f := range examine(t, servers, Options{}).Findings {
		if f.Rule == "open-recipe" {
			found = append(found, f.Where)
		}
	}
	if want := []string{"/team/a/q", "/team/half", "/team/job.done"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}

func TestClientRulesFire(t *testing.T) {
	servers := clustertest.Start(t, 3)
	one := clustertest.First(servers)
	for i := range 102 {
		c := clustertest.Dial(t, one, clustertest.Shortest)
		if _, _, _, err := c.ExistsW(t.Context(), "/herd"); err != nil {
			t.Fatal(err)
		}
		if i > 0 {
			continue
		}
		for j := range 100 {
			if _, _, _, err := c.ExistsW(t.Context(), fmt.Sprintf("/%s%d", strings.Repeat("x", 90), j)); err != nil {
				t.Fatal(err)
			}
		}
	}
	r := examine(t, servers, Options{MaxBuffer: 10_000})
	fires(t, r, "short-session", "*")
	fires(t, r, "uneven-connections", one)
	fires(t, r, "watch-herd", "/herd")
	fires(t, r, "heavy-watcher", "*")
}

func TestServerRulesFire(t *testing.T) {
	zk := clustertest.New(t, clustertest.Size(3))
	zk.Kill("one")
	var r *Report
	clustertest.Until(t, "the others have a leader, and one more may not be lost", func() bool {
		r = examine(t, zk.Servers(), Options{})
		return has(r, "quorum-margin", "")
	})
	fires(t, r, "server-trouble", "*")

	two := clustertest.New(t, clustertest.Size(2))
	fires(t, examine(t, two.Servers(), Options{}), "even-voters", "")

	apart := clustertest.New(t).Servers() + "," + clustertest.New(t, clustertest.Tick(time.Second)).Servers()
	r = examine(t, apart, Options{})
	fires(t, r, "ensemble-down", "")
	fires(t, r, "config-drift", "tickTime")
}

func TestSaysWhatTheLossOfServersMeans(t *testing.T) {
	servers := clustertest.Start(t, 3)
	all := strings.Split(servers, ",")
	clustertest.Dial(t, all[0], clustertest.Shortest)
	s := Ask(t.Context(), health.Config{Ensemble: ops.Config{Servers: all, ConnectTimeout: time.Minute}}, false)
	l, err := s.Lost(all[0])
	if err != nil || !l.Serves || l.Left != 2 || l.Spare != 0 || l.Moving != 1 || len(l.Expiring) != 1 { // the client is there
		t.Errorf("%+v, %v", l, err)
	}
	if l, err = s.Lost("leader," + all[0] + "," + all[1] + "," + all[2]); err != nil || l.Serves || !l.Elects || l.Left != 0 {
		t.Errorf("%+v, %v", l, err)
	}
	if _, err := s.Lost("zk9"); !errors.Is(err, ErrNoSuchServer) {
		t.Error(err)
	}
}

func TestUnreadableZnodesAreNamed(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	create(t, c, "/hidden/below", 0, ops.CreateOptions{})
	create(t, c, "/seen", 200_000, ops.CreateOptions{})
	if _, err := c.SetACL(t.Context(), "/hidden", []wire.ACL{{Perms: wire.PermWrite | wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any); err != nil {
		t.Fatal(err)
	}
	defer c.SetACL(t.Context(), "/hidden", wire.WorldACL(), ops.Any) // the next test on these servers deletes it
	none := newServers(&health.Sample{}, health.Verdict{})
	r, err := Examine(context.Background(), c, none, Options{Root: "/"})
	if failures, ok := errors.AsType[ops.Failures](err); !ok || len(failures) != 1 || failures[0].Path != "/hidden" {
		t.Fatal(err)
	}
	fires(t, r, "large-znode", "/seen")
}

func TestCounterBelowItsChildrenIsFound(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	create(t, c, "/healthy/n-", 0, ops.CreateOptions{Sequential: true})
	for _, path := range []string{"/copied/n-0000000001", "/times/1700000000", "/q/taken/entry-100-0000000007"} {
		create(t, c, path, 0, ops.CreateOptions{})
	}
	r := examine(t, servers, Options{})
	for path, want := range map[string]bool{"/copied": true, "/healthy": false, "/times": false, "/q/taken": false} {
		if has(r, "counter-behind", path) != want {
			t.Errorf("%s: %s", path, text(r))
		}
	}
}
