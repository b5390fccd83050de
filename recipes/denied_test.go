package recipes_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// A denied create request has left nothing behind, so the client needs no server that can confirm that.
func TestDeniedLockKeepsConnIfServerCannotListEphemerals(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	adminOnly := []ops.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/l", nil, ops.CreateOptions{ACL: adminOnly}))(t)

	p := faultproxy.New(t, testzk.First(servers), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetEphemerals {
			return faultproxy.Fate{Code: wire.CodeUnimplemented}
		}
		return faultproxy.Fate{}
	}})
	c := testzk.Dial(t, p.Addr)

	_, err := recipes.Enter(t.Context(), c, []string{"/l"}, recipes.LockOptions{})
	require.ErrorIs(t, err, ops.ErrNoAuth, "Enter")
	assert.NoError(t, c.Err(), "state of the Conn")
}
