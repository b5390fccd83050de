package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/internal/sequence"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func mustHaveCounters(t *testing.T, c *ops.Conn, path string, want backup.Counters) {
	t.Helper()
	stat, err := c.Stat(t.Context(), path)
	got := backup.Counters{Sequence: sequence.Next(stat), Version: int64(stat.Version)}
	if err != nil || got != want {
		t.Errorf("%s: %+v, %v; want %+v", path, got, err, want)
	}
}

func TestCountersAreExactAfterLostAnswers(t *testing.T) {
	servers, c := startFor(t, alice)
	create(t, c, "/r", "") // as an interrupted import leaves it
	proxy := wiretest.NewProxy(t, servers)
	importer := dial(t, proxy.Addr, alice)
	tree := treeOf(t, "path: /r\nsequence: 2000\nversion: 1500")
	proxy.CutReply(wire.OpMulti)
	proxy.CutReply(wire.OpMulti)
	for range 2 {
		if _, err := backup.Apply(t.Context(), importer, tree, backup.ImportOptions{}); err != nil {
			t.Fatal(err)
		}
		mustHaveCounters(t, c, "/r", backup.Counters{Sequence: 2000, Version: 1500})
	}
	if n := proxy.Peek()[wire.OpMulti]; n > 20 {
		t.Errorf("%d transactions", n)
	}
}

func TestFileWithoutCountersContinuesAfterItsChildren(t *testing.T) {
	_, c := startFor(t, alice)
	tree := treeOf(t, "path: /r", "path: /r/1700000000", "path: /r/n-0000000041")
	if _, err := backup.Apply(t.Context(), c, tree, backup.ImportOptions{}); err != nil {
		t.Fatal(err)
	}
	mustHaveCounters(t, c, "/r", backup.Counters{Sequence: 42})
}

func TestCostlyCountersAreRefusedOrNamed(t *testing.T) {
	_, c := startFor(t, alice)
	tree := treeOf(t, "path: /r", "path: /r/idle\nsequence: 2000000000", "path: /r/q\nsequence: 51", "path: /r/q/n-0000000003")
	var said []string
	o := backup.ImportOptions{MaxAdvance: 49, OnMessage: func(s string) { said = append(said, s) }}
	if _, err := backup.Apply(t.Context(), c, tree, o); !errors.Is(err, backup.ErrCounters) {
		t.Fatal(err)
	}
	if _, exists, err := c.Exists(t.Context(), "/r"); exists || err != nil {
		t.Fatalf("after the refusal: %v, %v", exists, err)
	}
	o.MaxAdvance = 50
	if _, err := backup.Apply(t.Context(), c, tree, o); err != nil || len(said) != 1 || !strings.Contains(said[0], "/r/idle:") {
		t.Fatal(said, err)
	}
	mustHaveCounters(t, c, "/r/q", backup.Counters{Sequence: 51})
	mustHaveCounters(t, c, "/r/idle", backup.Counters{})
}

func TestCounterThatCannotBeAdvancedIsAFailure(t *testing.T) {
	servers, _ := startFor(t, alice)
	tree := treeOf(t, "path: /r\nversion: 3\nacl: ['world:anyone:r']")
	if _, err := backup.Apply(t.Context(), dial(t, servers), tree, backup.ImportOptions{}); !errors.Is(err, ops.ErrNoAuth) {
		t.Error(err)
	}
}

func TestRecreatedZnodeIsNeitherOverwrittenNorMoved(t *testing.T) {
	_, c := startFor(t, alice)
	ctx := t.Context()
	create(t, c, "/r", "old")
	plan, err := backup.NewPlan(ctx, c, treeOf(t, "path: /r\ndata: wanted"), exact)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	move, err := backup.NewMove(ctx, c, "/r", file, nil)
	if err := errors.Join(err, c.Delete(ctx, "/r", ops.Any)); err != nil {
		t.Fatal(err)
	}
	create(t, c, "/r", "theirs")
	if _, err := move.AtOnce(ctx, "/moved"); !errors.Is(err, backup.ErrConflict) {
		t.Errorf("move: %v", err)
	}
	if err := plan.Run(ctx); !errors.Is(err, backup.ErrConflict) {
		t.Errorf("plan: %v", err)
	}
}

func TestOnlyCountersThatClientsUseAreKept(t *testing.T) {
	value := []byte("v")
	parent := ops.Stat{Version: 2, Cversion: 5, NumChildren: 1}
	for path, test := range map[string]struct {
		found ops.Found
		want  backup.Counters
	}{
		"/config":               {ops.Found{Data: value, Stat: ops.Stat{Version: 9}}, backup.Counters{}},
		"/cleared":              {ops.Found{Data: []byte{}, Stat: parent, Children: []string{"a"}}, backup.Counters{}},
		"/ids":                  {ops.Found{Stat: parent, Children: []string{"a"}}, backup.Counters{Version: 2}},
		"/wrapped":              {ops.Found{Data: []byte{}, Stat: ops.Stat{Version: -2}}, backup.Counters{Version: 1<<32 - 2}},
		"/queue":                {ops.Found{Data: value, Stat: parent, Children: []string{"0000000001"}}, backup.Counters{Sequence: 3}},
		"/postponed-0000000001": {ops.Found{Data: value, Stat: ops.Stat{Version: 2, Cversion: 6}}, backup.Counters{Sequence: 3, Version: 2}},
	} {
		if got := backup.CountersOf(path, test.found); got != test.want {
			t.Errorf("%s: %+v, want %+v", path, got, test.want)
		}
	}
}

func TestCheapCountersAreAdvancedBesideACostlyOne(t *testing.T) {
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	file := `{"format":"zooctl-export/1","root":"/app"}
{"path":"/app"}
{"path":"/app/idle","sequence":3}
{"path":"/app/ids","no_data":true,"version":1500000}
{"path":"/app/q","sequence":5}
{"path":"/app/q/item-0000000003"}
{"end":5}
`
	if _, err := backup.Import(t.Context(), c, strings.NewReader(file), backup.ImportOptions{MaxAdvance: 5, SkipCostlyCounters: true}); err != nil {
		t.Fatal(err)
	}
	if made, err := c.Create(t.Context(), "/app/q/item-", nil, ops.CreateOptions{Sequential: true}); made != "/app/q/item-0000000005" {
		t.Error(made, err)
	}
}
