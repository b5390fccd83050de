package ops_test

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestEventsHiddenByAnACLAreDeliveredLater(t *testing.T) {
	t.Parallel()
	c, ctx := clustertest.Dial(t, clustertest.Start(t, 1)), t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("request failed: %v", err)
		}
	}
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	hidden := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	// Each znode is named after the event that its watch should get.
	watches := make(map[string]<-chan ops.Event)
	var err error
	for _, path := range []string{"/changed", "/deleted", "/children", "/none"} {
		must(c.Create(ctx, path, nil, ops.CreateOptions{}))
		if path == "/children" {
			_, _, watches[path], err = c.ChildrenW(ctx, path)
		} else {
			_, _, watches[path], err = c.GetW(ctx, path)
		}
		must(nil, err)
		must(c.SetACL(ctx, path, hidden, ops.Any))
	}
	_, _, watches["/created"], err = c.ExistsW(ctx, "/created")
	must(nil, err)
	must(c.Create(ctx, "/created", nil, ops.CreateOptions{ACL: hidden}))
	must(c.Create(ctx, "/children/a", nil, ops.CreateOptions{}))
	must(c.Set(ctx, "/changed", nil, ops.Any))
	must(nil, c.Delete(ctx, "/deleted", ops.Any))
	ops.RecheckWatches(c)
	for _, path := range []string{"/changed", "/children", "/none"} {
		must(c.SetACL(ctx, path, open, ops.Any))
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
