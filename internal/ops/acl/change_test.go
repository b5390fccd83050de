package acl_test

import (
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func TestEditingAnACLKeepsAnEntryThatWasAddedConcurrently(t *testing.T) {
	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)

	ours := wire.ACL{Perms: wire.PermRead, Scheme: "ip", ID: "127.0.0.1"}
	theirs := wire.ACL{Perms: wire.PermRead, Scheme: "ip", ID: "127.0.0.2"}
	edits := 0
	edit := func(old []wire.ACL) ([]wire.ACL, error) {
		var err error
		if edits++; edits == 1 { // update the ACL after Change has read it
			_, err = c.SetACL(ctx, "/a", append(wire.WorldACL(), theirs), ops.Any)
		}
		return append(slices.Clone(old), ours), err
	}

	must.Get(acl.Change(ctx, c, []string{"/a"}, ops.Any, edit, nil))(t)

	got, _, err := c.ACL(ctx, "/a")
	require.NoError(t, err)
	assert.ElementsMatch(t, append(wire.WorldACL(), theirs, ours), got, "ACL after Change")
}
