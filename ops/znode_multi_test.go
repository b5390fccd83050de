package ops_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestEmptyTransactionSucceedsButIsNotSentEmpty(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", 1, 0)

	// On Apache ZooKeeper, the next test reuses the ensemble.
	defer func() {
		_, err := direct.SetACL(t.Context(), "/", wire.WorldACL(), ops.Any)
		assert.NoError(t, err, "restore the ACL of the root")
	}()

	for _, test := range []struct {
		name, chroot string
		rootPerms    wire.Perm
	}{
		{"open root", "", wire.PermAll},
		{"missing chroot", "/missing", wire.PermAll},
		{"no read permission", "", wire.PermAll &^ wire.PermRead},
	} {
		acl := []wire.ACL{{Perms: test.rootPerms, Scheme: "world", ID: "anyone"}}
		must.Get(direct.SetACL(t.Context(), "/", acl, ops.Any))(t)

		var empty atomic.Int32
		p := faultproxy.New(t, direct.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op == wire.OpMulti && len(r.Ops) == 0 {
				empty.Add(1)
			}
			return faultproxy.Fate{}
		}})
		c := dial(t, p.Addr+test.chroot)

		results, err := c.Multi(t.Context(), nil)
		require.NoError(t, err, "%s: Multi", test.name)
		assert.Empty(t, results, "%s: results of Multi", test.name)

		results, _, err = c.MultiThenChildren(t.Context(), nil, "/t")
		require.NoError(t, err, "%s: MultiThenChildren", test.name)
		assert.Empty(t, results, "%s: results of MultiThenChildren", test.name)

		require.NoError(t, c.Confirm(t.Context()), "%s: Confirm", test.name)
		assert.Zero(t, empty.Load(), "%s: empty transactions sent", test.name)
	}
}

func TestEmptyTransactionKeepsItsFence(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	lock := createZnodes(t, c, "/t/a", 1, 0)[0]

	_, err := c.Multi(ops.Fence(t.Context(), lock), nil)
	require.NoError(t, err, "Multi while the lock is held")

	_, err = c.Multi(ops.Fence(t.Context(), "/t/gone"), nil)
	require.ErrorIs(t, err, ops.ErrFenced, "Multi after the lock is lost")
}
