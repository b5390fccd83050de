package ops_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The test reads a thousand znodes at once. Some are missing, one is unreadable, and a few have values close to the
// maximum packet size.
func TestBulkReadContinuesPastMissingAndUnreadableZnodes(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/all", nil, ops.CreateOptions{}))(t)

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
			continue // leave this znode missing
		}
		batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, Data: bytes.Repeat([]byte{'x'}, size(i)), ACL: wire.WorldACL()}})
		if i%100 == 50 || i%100 == 99 {
			must.Get(c.Multi(ctx, batch))(t)
			batch = nil
		}
	}

	hidden := wire.ACL{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}
	must.Get(c.Create(ctx, "/all/hidden", nil, ops.CreateOptions{ACL: []wire.ACL{hidden}}))(t)
	paths = append(paths, "/all/hidden", "/all")

	for _, want := range []ops.Want{{Stat: true}, {Data: true}, {Children: true}, {Stat: true, Children: true}, {Data: true, Children: true}} {
		t.Run(fmt.Sprintf("%+v", want), func(t *testing.T) {
			found := must.Get(c.ReadAll(ctx, paths, want))(t)
			for i, f := range found[:1000] {
				switch {
				case i%10 == 3:
					assert.ErrorIs(t, f.Err, ops.ErrNoNode, "ReadAll, %s", paths[i])
				default:
					assert.NoError(t, f.Err, "ReadAll %s", paths[i])
					assert.Empty(t, f.Children, "children of %s", paths[i])
					if want.Data {
						assert.Equal(t, size(i), len(f.Data), "value size of %s", paths[i])
					}
					if want.Stat || want.Data {
						assert.Equal(t, size(i), int(f.Stat.DataLength), "DataLength of %s", paths[i])
					}
				}
			}

			if err := found[1000].Err; err != nil || want != (ops.Want{Stat: true}) { // some servers return a Stat without READ permission
				assert.ErrorIs(t, err, ops.ErrNoAuth, "ReadAll /all/hidden")
			}
			if want.Children {
				assert.Equal(t, 901, len(found[1001].Children), "number of children of /all")
			}
		})
	}

	assert.NoError(t, c.Delete(ctx, "/all/hidden", ops.Any), "Delete /all/hidden") // delete the unreadable znode here, because the automatic test cleanup cannot list it
}

// The list of child names is larger than the server's jute.maxbuffer.
func TestListAndRemoveSucceedWhenChildListExceedsMaxBuffer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c, ctx := dial(t, clustertest.Start(t, 3)), t.Context()
	must.Get(c.Create(ctx, "/wide", nil, ops.CreateOptions{}))(t)
	var want []string
	for i := range 60 {
		var batch []wire.MultiOp
		for j := range 200 {
			p := fmt.Sprintf("/wide/%s-%05d", strings.Repeat("n", 90), i*200+j)
			want = append(want, p)
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: p, ACL: wire.WorldACL()}})
		}
		must.Get(c.Multi(ctx, batch))(t)
	}

	var got []string
	for _, e := range must.Get(c.List(ctx, []string{"/wide"}, ops.ListOptions{Recursive: true}))(t) {
		got = append(got, e.Path)
	}
	assert.Equal(t, want, got, "recursive List of /wide")

	assert.Equal(t, len(want)+1, must.Get(c.Remove(ctx, "/wide", ops.RemoveOptions{Recursive: true}))(t), "Remove /wide: znodes deleted")
}
