package ops_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// The server sends no watch event for a znode that the client may not read. RecheckWatches must poll the watched znodes
// and generate the missing events.
func TestPollingDetectsChangesThatWatchesMissed(t *testing.T) {
	t.Parallel()
	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	hidden := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}

	// Each znode is named after the event that its watch should get.
	watches := make(map[string]<-chan ops.Event)
	var err error
	for _, path := range []string{"/changed", "/deleted", "/children", "/none"} {
		must.Get(c.Create(ctx, path, nil, ops.CreateOptions{}))(t)
		if path == "/children" {
			_, _, watches[path], err = c.ChildrenW(ctx, path)
		} else {
			_, _, watches[path], err = c.GetW(ctx, path)
		}
		require.NoError(t, err)
		must.Get(c.SetACL(ctx, path, hidden, ops.Any))(t)
	}
	_, _, watches["/created"], err = c.ExistsW(ctx, "/created")
	require.NoError(t, err)

	must.Get(c.Create(ctx, "/created", nil, ops.CreateOptions{ACL: hidden}))(t)
	must.Get(c.Create(ctx, "/children/a", nil, ops.CreateOptions{ACL: open}))(t)
	must.Get(c.Set(ctx, "/changed", nil, ops.Any))(t)
	require.NoError(t, c.Delete(ctx, "/deleted", ops.Any))

	ops.RecheckWatches(c)
	for _, path := range []string{"/changed", "/children", "/none"} {
		must.Get(c.SetACL(ctx, path, open, ops.Any))(t)
	}
	ops.RecheckWatches(c)

	for path, events := range watches {
		got := "none"
		if len(events) > 0 {
			got = (<-events).Type
		}
		if want := ops.Base(path); got != want {
			t.Errorf("the event for %s is %q, want %q", path, got, want)
		}
	}
}
