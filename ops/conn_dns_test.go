package ops_test

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// removableName returns a name for the loopback address addr, and a function that deletes its DNS record.
func removableName(t *testing.T, addr string) (server string, remove func()) {
	const host = "removable.test"
	names := dnstest.Install(t, dnstest.Zone{Hosts: map[string][]string{host: {"127.0.0.1"}}})

	await := func(removed bool) {
		testwait.Until(t, "the process has the new DNS answer", func() bool {
			dns.Resolve(t.Context(), host)
			return dns.IsRemoved(host) == removed
		})
	}

	await(false)
	return strings.Replace(addr, "127.0.0.1", host, 1), func() {
		names.Set(dnstest.Zone{})
		await(true)
	}
}

func TestOldAddressCannotExpireSessionWhileAnotherServerIsDown(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	own := wiretest.NewProxy(t, clustertest.Start(t, 1))
	var reassigned atomic.Bool
	foreign := startGate(t, clustertest.Start(t, 1), func(net.Conn, net.Conn) bool { return reassigned.Load() })
	name, remove := removableName(t, foreign)

	var reported messages
	c := must.Get(ops.Dial(t.Context(), ops.Config{
		Servers: []string{own.Addr, name}, SessionTimeout: time.Minute, ConnectTimeout: testwait.Timeout,
		NoServer: func(why error) { reported.add(fmt.Sprint(why)) },
	}))(t)
	defer c.Close()

	remove()
	reassigned.Store(true)
	own.Close()
	ops.ReconnectWithZxid(c, 0)
	testwait.Until(t, "the other ensemble has answered", func() bool { return reported.count("does not know the session") > 0 || c.Err() != nil })

	own.Open()
	assert.NoError(t, c.Sync(t.Context(), "/"), "Sync after the session's own server has returned")
}

func TestOnlyAddressCanExpireSessionAfterItsNameIsRemoved(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	server := clustertest.Start(t, 1)
	name, remove := removableName(t, server)
	c := testzk.Dial(t, name)
	remove()

	lost, err := c.RolledBack(t.Context(), "", 1<<60+1)
	assert.False(t, lost, "whether a remembered address counts as evidence of a data loss")
	assert.ErrorIs(t, err, ops.ErrNoServer, "RolledBack at a remembered address")

	require.NoError(t, testzk.Dial(t, server).EndPrevious(t.Context(), c))
	testwait.Until(t, "the session ends", func() bool { return c.Err() != nil })
	assert.ErrorIs(t, c.Err(), ops.ErrSessionExpired, "session error")
}
