package ops_test

import (
	"slices"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestEphemeralsOmitsZnodesOutsideTheChroot(t *testing.T) {
	t.Parallel()
	server := clustertest.Dial(t, clustertest.Start(t, 1)).Server()
	p := faultproxy.New(t, server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != wire.OpGetEphemerals {
			return faultproxy.Fate{}
		}
		return faultproxy.Fate{Body: &wire.GetChildrenResponse{Children: []string{"/app/a", "/apple"}}}
	}})
	for chroot, want := range map[string][]string{"/app": {"/a"}, "": {"/app/a", "/apple"}} {
		c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, Chroot: chroot, ConnectTimeout: clustertest.Patience})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		if got, err := c.Ephemerals(t.Context()); err != nil || !slices.Equal(got, want) {
			t.Errorf("chroot %q: got %q, %v, want %q", chroot, got, err, want)
		}
	}
}
