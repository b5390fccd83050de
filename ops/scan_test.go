package ops_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestScanVisitsParentsFirst scans a subtree that is larger than what is read ahead, with values
// that are too large to be read ahead all at once.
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
		must(c.Multi(ctx, batch))(t)
		batch = nil
	}
	for _, opts := range []ops.ScanOptions{{}, {Stat: true}, {Data: true}} {
		var got []string
		for v, err := range c.Scan(ctx, "/top", opts) {
			if err != nil {
				t.Fatal(err)
			}
			if v.Depth != strings.Count(v.Path, "/")-1 || v.Err != nil || ((opts.Stat || opts.Data) && v.Stat.Czxid == 0) || (opts.Data && len(v.Data) != int(v.Stat.DataLength)) {
				t.Errorf("%+v: %+v", opts, v)
			}
			got = append(got, v.Path)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: %d znodes, want %d, or in another order", opts, len(got), len(want))
		}
	}
	var got []string
	for v, err := range c.Scan(ctx, "/top", ops.ScanOptions{Stat: true, Depth: 1}) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, v.Path)
		if len(got) == 3 {
			break
		}
	}
	if want := []string{"/top", "/top/00", "/top/01"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	for _, err := range c.Scan(ctx, "/none", ops.ScanOptions{}) {
		if !errors.Is(err, ops.ErrNoNode) {
			t.Errorf("a missing root: %v", err)
		}
	}
}

// TestUnreadableZnodeIsNamed lists a subtree of which one znode may not be read, and paths of which
// one does not exist. Everything else is listed.
func TestUnreadableZnodeIsNamed(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	for _, p := range []string{"/app/a/b", "/app/secret/below", "/app/z"} {
		must(c.Create(ctx, p, []byte("value"), ops.CreateOptions{Parents: true}))(t)
	}
	must(c.SetACL(ctx, "/app/secret", []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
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
		{[]string{"/none", "/app/a"}, ops.ListOptions{Recursive: true}, "/app/a/b", "ls /none: no such znode"},
	} {
		entries, err := c.List(ctx, k.paths, k.opts)
		var got []string
		for _, e := range entries {
			got = append(got, e.Path)
			if (e.Stat != nil) != (k.opts.Long && e.Path != "/app/secret") {
				t.Errorf("%s: Stat %+v", e.Path, e.Stat)
			}
		}
		text := ""
		if partial, ok := errors.AsType[ops.Failures](err); ok {
			text = partial.Error()
		} else if err != nil {
			t.Error(err)
		}
		if strings.Join(got, " ") != k.want || text != k.fails {
			t.Errorf("%v %+v: %q, %q; want %q, %q", k.paths, k.opts, got, text, k.want, k.fails)
		}
	}
	top, err := c.Walk(ctx, "/app", ops.WalkOptions{})
	if top == nil || len(top.Flat()) != 4 || !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("%+v, %v", top, err)
	}
	must(c.SetACL(ctx, "/app/secret", wire.WorldACL(), ops.Any))(t)
}

// TestScanReadsNoFartherThanItsMemory creates a znode far behind the visited one. A scan that had read all
// lists of children by then would miss it.
func TestScanReadsNoFartherThanItsMemory(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(c.Create(ctx, "/wide", nil, ops.CreateOptions{}))(t)
	const parents, children = 1000, 100
	for i := range parents {
		p := fmt.Sprintf("/wide/%03d", i)
		batch := []wire.MultiOp{{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, ACL: wire.WorldACL()}}}
		for j := range children {
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("%s/%d", p, j), ACL: wire.WorldACL()}})
		}
		must(c.Multi(ctx, batch))(t)
	}
	seen := 0
	for v, err := range c.Scan(ctx, "/wide", ops.ScanOptions{Stat: true}) {
		if err != nil {
			t.Fatal(err)
		}
		if v.Path == "/wide/100" {
			must(c.Create(ctx, "/wide/999/new", nil, ops.CreateOptions{}))(t)
		}
		seen++
	}
	if want := 1 + parents*(children+1) + 1; seen != want {
		t.Errorf("%d znodes, want %d with the new one", seen, want)
	}
}
