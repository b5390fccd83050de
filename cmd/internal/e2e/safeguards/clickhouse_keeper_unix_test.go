//go:build linux || darwin

package safeguards_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func newKeeperOperator(t *testing.T) *operator {
	t.Helper()
	server := testzk.Dial(t, clustertest.Start(t, 1)).Server()
	return newOperator(t, faultproxy.New(t, server, faultproxy.Keeper(true)).Addr)
}

func TestACLsThatClickHouseKeeperWouldAlterAreRejected(t *testing.T) {
	t.Parallel()
	o := newKeeperOperator(t)
	o.writeFile("password", "secret")
	o.create("/one/a", "value")
	o.checkMentions("acl get /a", "world:anyone:cdrwa", true)

	before := o.snapshot()
	for _, line := range []string{
		"acl add /a digest:bob:@~/password:r", "acl add /a digest:bob:@~/password:r --dry-run", "acl set /a world:anyone:r ip:127.0.0.1",
		"create /b --acl world:anyone:r,ip:127.0.0.1", "queue push /q x --default-acl world:anyone:r,ip:127.0.0.1",
		"cp /a /b/c --map-acl world:anyone=ip:127.0.0.1",
	} {
		assert.Contains(t, o.outputOf(65, line), "ClickHouse Keeper", "output of %q", line)
		o.requireTree(before, line)
	}

	o.mustRun("acl set /a world:anyone:ra digest:bob:@~/password")
	o.mustRun("undo")
	o.requireTree(before, "undo")
}
