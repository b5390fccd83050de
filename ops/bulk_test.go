package ops_test

import (
	"bytes"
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

// TestReadAllPassesOverFailures reads a thousand znodes at once, among them some that are not there, one that
// may not be read, and a few whose values fill a frame by themselves.
func TestReadAllPassesOverFailures(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must(c.Create(ctx, "/all", nil, ops.CreateOptions{}))(t)
	var paths []string
	size := func(i int) int {
		if i%100 == 50 {
			return 700_000
		}
		return i
	}
	var batch []wire.MultiOp
	for i := range 1000 {
		p := fmt.Sprintf("/all/%04d", i)
		paths = append(paths, p)
		if i%10 == 3 {
			continue // it is not there
		}
		batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, Data: bytes.Repeat([]byte{'x'}, size(i)), ACL: wire.WorldACL()}})
		if i%100 == 50 || i%100 == 99 {
			must(c.Multi(ctx, batch))(t)
			batch = nil
		}
	}
	hidden := wire.ACL{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}
	must(c.Create(ctx, "/all/hidden", nil, ops.CreateOptions{ACL: []wire.ACL{hidden}}))(t)
	paths = append(paths, "/all/hidden", "/all")
	for _, want := range []ops.Want{{Stat: true}, {Data: true}, {Children: true}, {Stat: true, Children: true}, {Data: true, Children: true}} {
		t.Run(fmt.Sprintf("%+v", want), func(t *testing.T) {
			found := must(c.ReadAll(ctx, paths, want))(t)
			for i, f := range found[:1000] {
				switch {
				case i%10 == 3:
					if !errors.Is(f.Err, ops.ErrNoNode) {
						t.Errorf("%s: %v", paths[i], f.Err)
					}
				case f.Err != nil, want.Data && len(f.Data) != size(i), (want.Stat || want.Data) && int(f.Stat.DataLength) != size(i), len(f.Children) > 0:
					t.Errorf("%s: %d bytes, %+v, %v", paths[i], len(f.Data), f.Stat, f.Err)
				}
			}
			if err := found[1000].Err; !errors.Is(err, ops.ErrNoAuth) && (want != ops.Want{Stat: true} || err != nil) { // exists asks for no permission
				t.Errorf("hidden: %v", err)
			}
			if n := len(found[1001].Children); want.Children && n != 901 {
				t.Errorf("%d children", n)
			}
		})
	}
	if err := c.Delete(ctx, "/all/hidden", ops.Any); err != nil { // the next test could not delete it
		t.Error(err)
	}
}

// TestWalkOfMoreChildrenThanAFrameHolds lists a parent whose list of children is longer than a server's
// jute.maxbuffer, and a thousand below it.
func TestWalkOfMoreChildrenThanAFrameHolds(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 3)), t.Context()
	must(c.Create(ctx, "/wide", nil, ops.CreateOptions{}))(t)
	var want []string
	for i := range 60 {
		var batch []wire.MultiOp
		for j := range 200 {
			p := fmt.Sprintf("/wide/%s-%05d", strings.Repeat("n", 90), i*200+j)
			want = append(want, p)
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, ACL: wire.WorldACL()}})
		}
		must(c.Multi(ctx, batch))(t)
	}
	var got []string
	for _, e := range must(c.List(ctx, []string{"/wide"}, ops.ListOptions{Recursive: true}))(t) {
		got = append(got, e.Path)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d znodes, want %d", len(got), len(want))
	}
	if n := must(c.Remove(ctx, "/wide", ops.RemoveOptions{Recursive: true}))(t); n != len(want)+1 {
		t.Errorf("%d removed", n)
	}
}
