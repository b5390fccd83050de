package faultproxy_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func TestClickHouseKeeperEmulatorIncrementsParentCversionOnSetData(t *testing.T) {
	t.Parallel()
	server := testzk.Dial(t, clustertest.Start(t, 1)).Server()
	conn := testzk.Dial(t, faultproxy.New(t, server, faultproxy.Keeper(true)).Addr)
	parent := must.Get(conn.Create(t.Context(), "/parent-", nil, ops.CreateOptions{Sequential: true}))(t)

	child := must.Get(conn.Create(t.Context(), parent+"/a", nil, ops.CreateOptions{}))(t)
	must.Get(conn.Set(t.Context(), child, []byte("1"), ops.Any))(t)
	must.Get(conn.Multi(t.Context(), []wire.MultiOp{ops.SetOp(child, nil, ops.Any)}))(t)

	assert.EqualValues(t, 3, must.Get(conn.Stat(t.Context(), parent))(t).Cversion, "parent's cversion after one create and two sets")
}
