package group_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/group"
)

// firstList returns the first list of the group /g, or the error that prevents it.
func firstList(t *testing.T, c *ops.Conn) (list []group.Entry, err error) {
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	err = group.Watch(ctx, c, "/g", func(members []group.Entry) {
		list = members
		cancel()
	})
	if list != nil {
		return list, nil
	}
	return nil, err
}

func TestFirstListOfWatchEqualsList(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	for _, id := range []string{"c", "a", "b/not-a-member"} {
		must.Get(c.Create(t.Context(), "/g/"+id, []byte(id), ops.CreateOptions{Parents: true}))(t)
	}

	list, err := firstList(t, c)
	require.NoError(t, err, "Watch")
	want := must.Get(group.List(t.Context(), c, "/g", true))(t)
	assert.Len(t, list, 3, "first list")
	assert.Equal(t, fmt.Sprint(want), fmt.Sprint(list), "first list")
}

func TestWatchFailsOnlyIfTheGroupOrAMemberIsUnreadable(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	must.Get(c.Create(t.Context(), "/g/a/private", nil, ops.CreateOptions{Parents: true}))(t)

	for path, want := range map[string]error{"/g": ops.ErrNoAuth, "/g/a": ops.ErrNoAuth, "/g/a/private": nil} {
		allow := func(perms ops.Perm) {
			must.Get(c.SetACL(t.Context(), path, []ops.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
		}

		allow(ops.PermAll &^ ops.PermRead)
		_, err := firstList(t, c)
		assert.ErrorIs(t, err, want, "Watch while %s is unreadable", path)
		allow(ops.PermAll)
	}
}

func TestWatchReturnsWhenTheSessionEnds(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	err := group.Watch(ctx, c, "/g", func([]group.Entry) { _ = c.Close() })
	assert.ErrorIs(t, err, ops.ErrClosed, "Watch after Close")
}
