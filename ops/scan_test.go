package ops_test

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// Scan must visit each parent before its children, even if the subtree has more znodes and bytes than Scan prefetches
// at a time.
func TestScanVisitsParentsFirst(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	value := []byte(strings.Repeat("v", 100<<10))
	want := []string{"/top"}
	var batch []wire.MultiOp
	add := func(p string, data []byte) {
		batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, Data: data, ACL: wire.WorldACL()}})
	}

	add("/top", nil)
	for i := range 60 {
		p := fmt.Sprintf("/top/%02d", i)
		add(p, nil)
		want = append(want, p)
		for j := range 10 {
			below := fmt.Sprintf("%s/%d", p, j)
			add(below, value[:(i%2)*j*10<<10])
			want = append(want, below, below+"/leaf")
			add(below+"/leaf", nil)
		}
		must.Get(c.Multi(ctx, batch))(t)
		batch = nil
	}

	for _, opts := range []ops.ScanOptions{{}, {Stat: true}, {Data: true}} {
		var got []string
		for v, err := range c.Scan(ctx, "/top", opts) {
			require.NoError(t, err)
			assert.Equal(t, strings.Count(v.Path, "/")-1, v.Depth, "Scan with %+v at %s: Depth", opts, v.Path)
			assert.NoError(t, v.Err, "Scan with %+v at %s", opts, v.Path)
			if opts.Stat || opts.Data {
				assert.NotZero(t, v.Stat.Czxid, "Scan with %+v at %s: Czxid", opts, v.Path)
			}
			if opts.Data {
				assert.Len(t, v.Data, int(v.Stat.DataLength), "Scan with %+v at %s: Data", opts, v.Path)
			}
			got = append(got, v.Path)
		}
		assert.Equal(t, want, got, "paths visited by Scan with %+v", opts)
	}

	var got []string
	for v, err := range c.Scan(ctx, "/top", ops.ScanOptions{Stat: true, Depth: 1}) {
		require.NoError(t, err)
		got = append(got, v.Path)
		if len(got) == 3 {
			break
		}
	}
	assert.Equal(t, []string{"/top", "/top/00", "/top/01"}, got, "first paths visited by Scan")

	for _, err := range c.Scan(ctx, "/none", ops.ScanOptions{}) {
		assert.ErrorIs(t, err, ops.ErrNoNode, "Scan /none, a missing root")
	}
}

// describeScan returns one line for each result of a scan.
func describeScan(visits iter.Seq2[ops.Visit, error]) []string {
	var lines []string
	for v, err := range visits {
		if err != nil {
			lines = append(lines, err.Error())
			continue
		}
		lines = append(lines, fmt.Sprintf("%s depth=%d bytes=%d stat=%v acl=%v err=%v", v.Path, v.Depth, len(v.Data), v.Stat, v.ACL, v.Err))
	}
	return lines
}

func TestScanAllYieldsWhatScanYieldsForEachRoot(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, p := range []string{"/app/a/b", "/app/secret/below", "/app/z"} {
		must.Get(c.Create(ctx, p, []byte(p), ops.CreateOptions{Parents: true}))(t)
	}
	unreadable := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	must.Get(c.SetACL(ctx, "/app/secret", unreadable, ops.Any))(t)
	defer func() { must.Get(c.SetACL(ctx, "/app/secret", wire.WorldACL(), ops.Any))(t) }()

	for name, roots := range map[string][]string{
		"no":       nil,
		"unsorted": {"/app/z", "/app/a"},
		"missing":  {"/none", "/app/a", "/app/none", "/app/z", "/none"},
		"denied":   {"/app/secret", "/app/secret/below", "/app/z"},
		"repeated": {"/app", "/app", "/app/z", "/app/z"},
		"nested":   {"/app/a/b", "/app", "/app/a", "/app/a/b"},
	} {
		for _, opts := range []ops.ScanOptions{{}, {Stat: true, Depth: 1}, {Data: true, ACL: true, HidePlaceholders: true}} {
			var want []string
			for _, root := range roots {
				want = append(want, describeScan(c.Scan(ctx, root, opts))...)
			}

			got := describeScan(c.ScanAll(ctx, roots, opts))
			assert.Equal(t, want, got, "ScanAll of %s roots with %+v", name, opts)
		}
	}
}

func TestScanAllStopsAtInvalidRoot(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	paths := createZnodes(t, c, "/t/n", 2, 0)

	var visited []string
	var errs []error
	for v, err := range c.ScanAll(ctx, []string{paths[0], "relative", paths[1]}, ops.ScanOptions{}) {
		visited = append(visited, v.Path)
		errs = append(errs, err)
	}

	require.Equal(t, []string{paths[0], ""}, visited, "paths yielded by ScanAll")
	assert.NoError(t, errs[0], "result for the root before the invalid one")
	assert.ErrorIs(t, errs[1], ops.ErrBadPath, "result for the invalid root")
}

func TestScanAllReadsRootsTogether(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	roots := createZnodes(t, direct, "/t/n", 3, 0)
	proxy := wiretest.NewProxy(t, direct.Server())
	c := dial(t, proxy.Addr)

	proxy.Hold()
	results := make(chan []string, 1)
	go func() { results <- describeScan(c.ScanAll(t.Context(), roots, ops.ScanOptions{Stat: true})) }()
	testwait.Until(t, "all roots are requested before the first reply", func() bool { return proxy.Peek()[wire.OpExists] >= len(roots) })
	proxy.Release()

	assert.Len(t, <-results, len(roots), "results of ScanAll")
}

// A batch of large values is only partly read. Each result must still go to the right occurrence of a repeated root.
func TestScanAllLimitsBytesInFlightAcrossRepeatedRoots(t *testing.T) {
	t.Parallel()
	const size = 1_000_000
	direct := dial(t, clustertest.Start(t, 1))
	roots := slices.Repeat(createZnodes(t, direct, "/t/n", 2, size), 20)
	c, proxy := behindProxy(t, direct, faultproxy.Rules{})

	var got []string
	for v, err := range c.ScanAll(t.Context(), roots, ops.ScanOptions{Data: true}) {
		require.NoError(t, err)
		assert.Equal(t, size, len(v.Data), "bytes in the value of %s", v.Path)
		got = append(got, v.Path)
	}

	assert.Equal(t, roots, got, "paths visited by ScanAll")
	assert.LessOrEqual(t, proxy.Peak(), 16<<20, "peak reply bytes in flight")
}

// List must report unreadable and missing znodes, and still return all the others.
func TestListReportsUnreadableZnodesAndContinues(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, p := range []string{"/app/a/b", "/app/secret/below", "/app/z"} {
		must.Get(c.Create(ctx, p, []byte("value"), ops.CreateOptions{Parents: true}))(t)
	}
	must.Get(c.SetACL(ctx, "/app/secret", []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}, ops.Any))(t)

	for _, k := range []struct {
		paths []string
		opts  ops.ListOptions
		want  string
		fails string
	}{
		{[]string{"/app"}, ops.ListOptions{Long: true}, "/app/a /app/secret /app/z", "ls /app/secret: not authorized"},
		{[]string{"/app"}, ops.ListOptions{Recursive: true}, "/app/a /app/a/b /app/secret /app/z", "ls /app/secret: not authorized"},
		{[]string{"/app"}, ops.ListOptions{Recursive: true, Long: true}, "/app/a /app/a/b /app/secret /app/z", "ls /app/secret: not authorized"},
		{[]string{"/app/a", "/none", "/app/secret", "/app"}, ops.ListOptions{}, "/app/a/b /app/a /app/secret /app/z", "ls /none: no such znode\nls /app/secret: not authorized"},
		{[]string{"/app/a", "/app/secret", "/none", "/app/a"}, ops.ListOptions{Long: true}, "/app/a/b /app/a/b", "ls /app/secret: not authorized\nls /none: no such znode"},
		{[]string{"/none", "/app/a"}, ops.ListOptions{Recursive: true}, "/app/a/b", "ls /none: no such znode"},
	} {
		entries, err := c.List(ctx, k.paths, k.opts)

		var got []string
		for _, e := range entries {
			got = append(got, e.Path)
			assert.Equal(t, k.opts.Long && e.Path != "/app/secret", e.Stat != nil, "whether List returns a Stat for %s", e.Path)
		}
		text := ""
		if partial, ok := errors.AsType[ops.Failures](err); ok {
			text = partial.Error()
		} else if err != nil {
			t.Errorf("List(%v) returned %v, want nil or ops.Failures", k.paths, err)
		}

		assert.Equal(t, k.want, strings.Join(got, " "), "List(%v, %+v): paths", k.paths, k.opts)
		assert.Equal(t, k.fails, text, "List(%v, %+v): failures", k.paths, k.opts)
	}

	top, err := c.Walk(ctx, "/app", ops.WalkOptions{})
	require.NotNil(t, top, "Walk /app: returned tree")
	assert.Len(t, top.Flat(), 4, "Walk /app: descendants")
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Walk /app")

	must.Get(c.SetACL(ctx, "/app/secret", wire.WorldACL(), ops.Any))(t)
}

// This test creates a znode near the end of the tree while the scan is near the start. A scan with
// unlimited read-ahead would miss that znode.
func TestScanDoesNotPrefetchEntireLargeTree(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/wide", nil, ops.CreateOptions{}))(t)
	const parents, children = 1000, 100
	for i := range parents {
		p := fmt.Sprintf("/wide/%03d", i)
		batch := []wire.MultiOp{{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, ACL: wire.WorldACL()}}}
		for j := range children {
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("%s/%d", p, j), ACL: wire.WorldACL()}})
		}
		must.Get(c.Multi(ctx, batch))(t)
	}

	seen := 0
	for v, err := range c.Scan(ctx, "/wide", ops.ScanOptions{Stat: true}) {
		require.NoError(t, err)
		if v.Path == "/wide/100" {
			must.Get(c.Create(ctx, "/wide/999/new", nil, ops.CreateOptions{}))(t)
		}
		seen++
	}
	assert.Equal(t, 1+parents*(children+1)+1, seen, "znodes visited, including the new one")
}
