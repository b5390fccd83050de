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
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

// Each command loses its ticket and its session while it waits. A server accepts an expired ticket for five more
// minutes, so a proxy refuses the ticket in its place.
func TestOnlyServicesWaitForANewKerberosTicket(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have no Kerberos")
	t.Parallel()

	realm := kdctest.Start(t)
	addr := securedApache(t, append(realm.ServerFlags(), "-Dzookeeper.4lw.commands.whitelist=*")...)
	realm.Keytab("alice")

	cmdtest.Run(t, 0, addr, "create", "/app", "x")
	cmdtest.Run(t, 0, addr, "pool", "init", "/idle")
	cmdtest.Run(t, 0, addr, "pool", "submit", "/busy", "task")
	cmdtest.Run(t, 0, addr, "create", "-p", "/lock/lock-0000000000", "holder")
	cmdtest.Run(t, 0, addr, "create", "-p", "/election/lock-0000000000", "leader")

	for _, c := range []struct {
		name      string
		args      string
		started   string // output that marks the end of the startup, if the first watch does not
		isService bool
	}{
		{name: "mirror", args: "mirror /app DIR -- echo mirrored", started: "mirrored", isService: true},
		{name: "watch", args: "watch /app --initial", started: "/app", isService: true},
		{name: "elect run", args: "elect run /election --rejoin --no-guard -- true", isService: true},
		{name: "group join", args: "group join /group me --no-guard", isService: true},
		{name: "pool worker", args: "pool worker /idle --no-guard -- true", isService: true},
		{name: "pool shard", args: "pool shard /shards a -- sleep 600", isService: true},
		{name: "watch with a time limit", args: "watch /app --initial --for 1h", started: "/app"},
		{name: "lock run", args: "lock run /lock --no-guard -- true"},
		{name: "queue pop", args: "queue pop /queue -w 1h"},
		{name: "pool wait", args: "pool wait /busy"},
		{name: "elect run with a time limit", args: "elect run /election -w 1h --no-guard -- true"},
	} {
		t.Run(c.name, func(t *testing.T) {
			testwait.Until(t, "the previous command is gone", func() bool { return testzk.Watches(t, addr) == 0 })

			var isExpired atomic.Bool
			proxy := faultproxy.New(t, addr, faultproxy.Rules{
				Request: func(r faultproxy.Request) faultproxy.Fate {
					return faultproxy.Fate{Cut: r.Op == wire.OpSASL && isExpired.Load()}
				},
				Connect: func(r *wire.ConnectRequest) *wire.ConnectResponse {
					if r.SessionID != 0 && isExpired.Load() {
						return &wire.ConnectResponse{Password: make([]byte, 16)} // the session has expired
					}
					return nil
				},
			})

			cache := "FILE:" + t.TempDir() + "/cache"
			realm.Kinit(cache, "alice")
			args := []string{"--auth", "kerberos", "--kerberos-config", realm.Config, "--kerberos-cache", cache}
			args = append(args, strings.Fields(strings.ReplaceAll(c.args, "DIR", t.TempDir()))...)
			p := cmdtest.Start(t, strings.Replace(proxy.Addr, "127.0.0.1", "localhost", 1), args...)
			testwait.Until(t, "the command waits", func() bool {
				return testzk.Watches(t, addr) > 0 && strings.Contains(p.OutputSoFar(), c.started)
			})

			require.NoError(t, os.Remove(strings.TrimPrefix(cache, "FILE:")), "remove the ticket cache")
			isExpired.Store(true)
			proxy.Sever()
			testwait.Until(t, "the login has failed", func() bool { return strings.Contains(p.OutputSoFar(), "no ticket cache") })
			if !c.isService {
				p.ExpectExit(77)
				return
			}

			isExpired.Store(false)
			realm.Kinit(cache, "alice")
			testwait.Until(t, "the service has reconnected", func() bool { return strings.Contains(p.OutputSoFar(), "reachable again") })
		})
	}
}
