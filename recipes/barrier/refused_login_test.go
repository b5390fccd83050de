package barrier_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func TestRefusedLoginEndsSessionOnlyBeforeAdmission(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	addr := testzk.Embedded(t, 1, func(c *server.Config) { c.SASLUsers = map[string]string{"user": "pw"} })
	var refuses atomic.Bool
	proxy := faultproxy.New(t, addr, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Cut: r.Op == wire.OpSASL && refuses.Load()}
	}})

	dial := func() *ops.Conn {
		c := must.Get(ops.Dial(t.Context(), ops.Config{
			Servers: []string{proxy.Addr}, SessionTimeout: 15 * time.Second, ConnectTimeout: testwait.Timeout,
			Auth: []ops.Auth{{Scheme: ops.SchemeSASL, Data: []byte("user:pw")}},
		}))(t)
		t.Cleanup(func() { c.Close() })
		return c
	}

	admitted, waiting := must.Get(barrier.Enter(t.Context(), dial(), "/open", 1))(t), dial()
	result := make(chan error, 1)
	go func() {
		_, err := barrier.Enter(t.Context(), waiting, "/closed", 2)
		result <- err
	}()
	testwait.Until(t, "the second member is waiting", func() bool {
		names, _, _ := waiting.Children(t.Context(), "/closed")
		return len(names) > 0
	})

	refuses.Store(true)
	proxy.Sever()
	testwait.Until(t, "the waiting member has stepped aside", func() bool { return len(result) > 0 })
	require.ErrorIs(t, <-result, ops.ErrSessionExpired, "Enter")

	time.Sleep(waiting.SessionTimeout() / 3) // the two sessions do not retry in step
	refuses.Store(false)
	require.NoError(t, admitted.Leave(t.Context()), "Leave after the repair")
}
