//go:build linux || darwin

package cmd

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func newKeeperOperator(t *testing.T) *operator {
	t.Helper()
	server := clustertest.Dial(t, clustertest.Start(t, 1)).Server()
	return newOperator(t, faultproxy.New(t, server, faultproxy.Keeper(true)).Addr)
}

func TestKeeperGetsNoACLThatItWouldAlter(t *testing.T) {
	t.Parallel()
	o := newKeeperOperator(t)
	o.file("password", "secret")
	o.create("/one/a", "value")
	o.mentions("acl get /a", "world:anyone:cdrwa", true)
	before := o.contents()
	for _, line := range []string{
		"acl add /a digest:bob:@~/password:r", "acl add /a digest:bob:@~/password:r --dry-run", "acl set /a world:anyone:r ip:127.0.0.1",
		"create /b --acl world:anyone:r,ip:127.0.0.1", "queue push /q x --default-acl world:anyone:r,ip:127.0.0.1",
		"cp /a /b/c --map-acl world:anyone=ip:127.0.0.1",
	} {
		if output := o.outputOf(65, line); !strings.Contains(output, "ClickHouse Keeper") {
			t.Errorf("%s: %s", line, output)
		}
		o.holds(before, line)
	}
	o.must("acl set /a world:anyone:ra digest:bob:@~/password")
	o.must("undo")
	o.holds(before, "undo")
}

func TestKeeperEmulationCountsWritesToChildren(t *testing.T) {
	t.Parallel()
	o := newKeeperOperator(t)
	o.create("/one/a", "")
	o.must("set /a 1")
	if _, err := o.other.Multi(t.Context(), []wire.MultiOp{ops.SetOp("/one/a", nil, ops.Any)}); err != nil {
		t.Fatal(err)
	}
	if stat, err := o.other.Stat(t.Context(), "/one"); err != nil || stat.Cversion != 3 {
		t.Errorf("cversion %d, error %v", stat.Cversion, err)
	}
}
