package ops_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// dialSRV opens a session through records. reported receives the causes of outages.
func dialSRV(t *testing.T, records *dnstest.Records, reported *messages) *ops.Conn {
	t.Helper()
	c := must.Get(ops.Dial(t.Context(), ops.Config{
		Servers: []string{records.Address}, SessionTimeout: time.Minute, ConnectTimeout: testwait.Timeout,
		NoServer: func(why error) { reported.add(fmt.Sprint(why)) },
	}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestSessionFindsChangedSRVRecordsWhenItReconnects(t *testing.T) {
	server := clustertest.Start(t, 1)
	old := wiretest.NewProxy(t, server)
	records := dnstest.InstallRecords(t, old.Addr)
	c := dialSRV(t, records, &messages{})
	id := c.SessionID()
	rollback.RecordOldLeases([]string{records.Address}, time.Hour)

	records.Set(server)
	old.Close()
	old.Sever()
	testwait.Until(t, "the session uses the new server", func() bool { return c.Server() == records.Server(server) })

	require.NoError(t, c.Sync(t.Context(), "/"), "Sync on the new server")
	assert.Equal(t, id, c.SessionID(), "session ID")
	assert.Positive(t, rollback.OldLeasesLeft(c.Server()), "wait for old leases on the new server")
}

// The old server still accepts connections, as it does while an ensemble is being moved.
func TestSessionAvoidsRunningServerWhoseSRVRecordIsGone(t *testing.T) {
	server := clustertest.Start(t, 1)
	old := wiretest.NewProxy(t, server)
	records := dnstest.InstallRecords(t, old.Addr)
	c := dialSRV(t, records, &messages{})

	records.Set(server)
	testwait.Until(t, "the process has the new records", func() bool {
		servers, _ := dns.PollServers(t.Context(), []string{records.Address})
		return slices.Equal(servers, []string{records.Server(server)})
	})
	old.Sever()

	require.NoError(t, c.Sync(t.Context(), "/"), "Sync after the connection was cut")
	assert.Equal(t, records.Server(server), c.Server(), "server after reconnecting")
}

func TestLastKnownServersOutliveTheirSRVRecords(t *testing.T) {
	p := wiretest.NewProxy(t, clustertest.Start(t, 1))
	records := dnstest.InstallRecords(t, p.Addr)
	var reported messages
	c := dialSRV(t, records, &reported)

	records.Set()
	p.Close()
	p.Sever()
	testwait.Until(t, "the outage report names the failed lookup", func() bool {
		return reported.count("these are the last known servers: DNS lookup") > 0
	})

	p.Open()
	require.NoError(t, c.Sync(t.Context(), "/"), "Sync after the server has returned")
	assert.NoError(t, dialSRV(t, records, &reported).Sync(t.Context(), "/"), "Sync on a new session")
}

func TestDialExplainsUnusableSRVAddress(t *testing.T) {
	records := dnstest.InstallRecords(t)

	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{records.Address}, ConnectTimeout: testwait.Timeout})
	require.ErrorIs(t, err, ops.ErrNoServer, "Dial without records")
	require.ErrorContains(t, err, "no SRV records found", "Dial without records")

	_, err = ops.Dial(t.Context(), ops.Config{Servers: []string{"127.0.0.1:1", records.Address}})
	require.ErrorContains(t, err, "cannot be part of a list", "Dial with another server")

	_, err = ops.FourLetterWord(t.Context(), records.Address, nil, "srvr")
	assert.ErrorContains(t, err, "expected the HOST:PORT of one server", "FourLetterWord")
}

func TestDialWaitsForSRVRecordsOfStartingServers(t *testing.T) {
	server := clustertest.Start(t, 1)
	records := dnstest.InstallRecords(t)

	c, err := ops.Dial(t.Context(), ops.Config{
		Servers: []string{records.Address}, StartTimeout: testwait.Timeout, Starting: func(error) { records.Set(server) },
	})
	require.NoError(t, err, "Dial")
	assert.NoError(t, c.Close(), "Close")
}

func TestTLSUsesTheHostInTheSRVRecord(t *testing.T) {
	ctx, received := context.WithCancelCause(t.Context())
	defer received(nil)
	server := tcptest.Serve(t, testport.Listen(t), func(conn net.Conn) {
		_ = tls.Server(conn, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			received(errors.New(hello.ServerName))
			return nil, context.Canceled
		}}).Handshake()
	})
	records := dnstest.InstallRecords(t, server)

	_, err := ops.Dial(ctx, ops.Config{Servers: []string{records.Address}, TLS: &ops.TLS{}, ConnectTimeout: testwait.Timeout})
	require.Error(t, err, "Dial")

	host, _, _ := strings.Cut(records.Server(server), ":")
	assert.EqualError(t, context.Cause(ctx), host, "server name in the handshake")
}

func TestSessionHandleClosesSessionBehindSRVRecords(t *testing.T) {
	for _, records := range []string{"changed", "unknown"} {
		t.Run(records, func(t *testing.T) {
			server := clustertest.Start(t, 1)
			p := wiretest.NewProxy(t, server)
			zone := dnstest.InstallRecords(t, p.Addr)
			c := dialSRV(t, zone, &messages{})
			path := must.Get(c.Create(t.Context(), "/"+rand.Text(), nil, ops.CreateOptions{Ephemeral: true}))(t)

			var handle ops.SessionHandle
			require.NoError(t, json.Unmarshal(must.Get(json.Marshal(c.SessionHandle()))(t), &handle), "decode the handle")
			p.Close()
			p.Sever()
			_ = c.Close() // cannot reach the server

			if records == "changed" {
				zone.Set(server)
			} else {
				// Like the watchdog process, this process has no cached answer for the name.
				handle.Servers[0] = dns.SRVPrefix + "unknown.test"
				p.Open()
			}

			ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
			defer cancel()
			require.NoError(t, handle.End(ctx), "End")

			_, exists, err := testzk.Dial(t, server).Exists(ctx, path)
			require.NoError(t, err, "Exists")
			assert.False(t, exists, "the ephemeral znode exists after End")
		})
	}
}
