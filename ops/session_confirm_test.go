package ops_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// Observers double the time that the leader needs to hear of a session. The membership may change, so each case
// uses a new connection of the same session.
func TestLeaseAllowsForObserversUnlessConfigurationRulesThemOut(t *testing.T) {
	t.Parallel()
	var answer atomic.Pointer[faultproxy.Fate]
	p := faultproxy.New(t, testzk.First(clustertest.Start(t, 1)), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData && r.Path == "/zookeeper/config" {
			return *answer.Load()
		}
		return faultproxy.Fate{}
	}})
	c := testzk.Dial(t, p.Addr, time.Hour) // the lease must use the shorter timeout that the server grants

	withRole := func(role string) faultproxy.Fate {
		return faultproxy.Fate{Body: &wire.GetDataResponse{Data: []byte("server.1=a:1:2:participant\nserver.2=b:1:2:" + role)}}
	}

	for _, k := range []struct {
		name   string
		answer faultproxy.Fate
		want   time.Duration
	}{
		{"is unreadable", faultproxy.Fate{Code: wire.CodeNoAuth}, c.SessionTimeout() * 3 / 4},
		{"has only participants", withRole("participant"), c.SessionTimeout() / 2},
		{"has an observer", withRole("observer"), c.SessionTimeout() * 3 / 4},
		{"is missing", faultproxy.Fate{Code: wire.CodeNoNode}, c.SessionTimeout() / 2},
	} {
		answer.Store(&k.answer)
		require.NoError(t, c.Sync(t.Context(), "/"), "waiting for the connection")

		ops.DetectObservers(t.Context(), c)
		assert.Equal(t, k.want, c.SuspectAfter(), "SuspectAfter if the configuration %s", k.name)
		c.Cut()
	}
}
