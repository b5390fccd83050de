package ops_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestAPreviewRecordsEveryKindOfWriteAndSendsNone(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	if _, err := c.Create(t.Context(), "/old/child", nil, ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	before, log := c.Seen(), &dryrun.Log{}
	ctx := dryrun.With(t.Context(), log)
	failure := func(_ any, err error) error { return err }
	err := errors.Join(
		failure(c.Create(ctx, "/a/b/c", nil, ops.CreateOptions{Parents: true})),
		failure(c.Create(ctx, "/d/e", nil, ops.CreateOptions{Parents: true, ACL: wire.WorldACL()})),
		failure(c.Set(ctx, "/a/b", []byte("part of its creation"), ops.Any)),
		failure(c.SetACL(ctx, "/old", wire.WorldACL(), ops.Any)),
		failure(c.Multi(ctx, []ops.Op{ops.SetOp("/old/child", nil, ops.Any), ops.CreateOp("/brief", nil, ops.CreateOptions{}), ops.DeleteOp("/brief", ops.Any)})),
		failure(c.Remove(ctx, "/old", ops.RemoveOptions{Recursive: true})),
	)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(ctx, "/old", nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNodeExists) {
		t.Errorf("a znode that exists: %v", err)
	}
	var got []string
	for w := range log.All() {
		got = append(got, fmt.Sprint(w.Action, " ", w.Path))
	}
	want := []string{
		"create /a", "create /a/b", "create /a/b/c", "create /d", "create /d/e", "change /old", "change /old/child", "delete /old/child", "delete /old",
	}
	if !slices.Equal(got, want) {
		t.Errorf("recorded %q", got)
	}
	if _, err := c.Stat(t.Context(), "/old/child"); err != nil || c.Seen() != before {
		t.Errorf("the servers have gone from transaction %d to %d: %v", before, c.Seen(), err)
	}
}
