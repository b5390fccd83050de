//go:build linux || darwin

package e2e_test

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
)

// A server accepts an expired ticket for five more minutes, so a proxy refuses the ticket in its place.
func TestWaiterWithRefusedTicketStepsAsideUntilKinit(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have no Kerberos")
	t.Parallel()

	realm := kdctest.Start(t)
	addr := securedApache(t, realm.ServerFlags()...)
	var refuses, isWaiting atomic.Bool
	proxy := faultproxy.New(t, addr, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		isWaiting.CompareAndSwap(false, r.Op == wire.OpExists && strings.HasPrefix(r.Path, "/l/"))
		return faultproxy.Fate{Cut: r.Op == wire.OpSASL && refuses.Load()}
	}})

	c, cache := testzk.Dial(t, addr), realm.Cache("alice")
	held := must.Get(recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{}))(t)
	waiter := cmdtest.Start(t, strings.Replace(proxy.Addr, "127.0.0.1", "localhost", 1), "--session-timeout", "10s",
		"--auth", "kerberos", "--kerberos-config", realm.Config, "--kerberos-cache", cache, "lock", "run", "/l", "--", "true")
	testwait.Until(t, "the waiter is in line", isWaiting.Load)

	require.NoError(t, os.Remove(strings.TrimPrefix(cache, "FILE:")), "remove the ticket cache")
	refuses.Store(true)
	proxy.Sever()
	testwait.Until(t, "the waiter has left the line", func() bool { return len(clustertest.Children(t, c, "/l")) == len(held.Nodes()) })
	testwait.Until(t, "the waiter has failed to open a new session", func() bool {
		_, later, _ := strings.Cut(waiter.OutputSoFar(), "stepping aside")
		return strings.Contains(later, "waiting for")
	})

	refuses.Store(false)
	realm.Kinit(cache, "alice")
	require.NoError(t, held.Release(t.Context()), "Release")
	waiter.ExpectExit(0)
}
