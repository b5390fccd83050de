//go:build unix

package kerberos

import (
	"context"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// withSilentKCM returns settings for a ticket cache whose daemon accepts connections but never answers.
func withSilentKCM(t *testing.T, config string) Settings {
	t.Helper()
	dir, err := os.MkdirTemp("", "kcm") // the path of a socket must be short
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	l, err := net.Listen("unix", dir+"/socket")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	config = "[libdefaults]\nkcm_socket = " + dir + "/socket\ndefault_client_keytab_name = " + dir + "/none\n" + config
	return Settings{Config: write(t, dir+"/krb5.conf", config), Cache: "KCM:"}
}

// prepareOnce makes one login attempt of a second with a new client. It ignores the user's client keytab.
func prepareOnce(t *testing.T, s Settings, server Server) error {
	t.Helper()
	c := newClient(s, "", principal{})
	t.Cleanup(func() {
		testwait.Until(t, "the background request ends", func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return len(c.requests) == 0
		})
	})

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := c.Prepare(ctx, server)
	return err
}

// awaitLoginError waits for an attempt that fails with the given text. On a busy machine, an attempt can time out
// before it reaches the hung service.
func awaitLoginError(t *testing.T, s Settings, server Server, text string) (failure *Error) {
	t.Helper()
	testwait.Until(t, "the login error contains "+text, func() bool {
		require.ErrorAs(t, prepareOnce(t, s, server), &failure, "login error")
		return strings.Contains(failure.Error(), text)
	})
	return failure
}

func TestSilentKCMDaemonIsReportedUnlessThereIsAKeytab(t *testing.T) {
	r, withKeytab := startRealm(t)
	s := withSilentKCM(t, read(t, r.Config))
	err := awaitLoginError(t, s, localServer, "the KCM daemon at")
	assert.False(t, err.NoKDC, "NoKDC of %q", err)

	s.Keytab, s.CacheFirst = withKeytab.Keytab, true
	testwait.Until(t, "a login falls back to the keytab", func() bool { return prepareOnce(t, s, localServer) == nil })
}

func TestRequestTimesOutUnlessCallerAllowsMoreTime(t *testing.T) {
	defer func(old time.Duration) { requestTimeout = old }(requestTimeout)
	requestTimeout = 50 * time.Millisecond
	s := withSilentKCM(t, "")
	_, err := newClient(s, "", principal{}).Prepare(t.Context(), localServer)
	assert.ErrorContains(t, err, "KCM daemon", "Prepare without a deadline")

	start := time.Now()
	assert.Error(t, prepareOnce(t, s, localServer), "Prepare with a deadline")
	assert.Greater(t, time.Since(start), 10*requestTimeout, "duration of the request")
}

func TestSilentDNSHidesNeitherCachedTicketNorAnswerOfKDC(t *testing.T) {
	r := kdctest.Start(t)
	r.Keytab("zookeeper/known.zoo.test")
	s := Settings{Config: r.Config, Cache: r.Cache("carol"), Canonicalize: new(true)}
	r.RunClient(s.Cache, "kvno", "zookeeper/known.zoo.test")

	resolver := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = resolver })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		select {
		case <-ctx.Done():
		case <-t.Context().Done():
		}
		return nil, errTimedOut
	}}

	testwait.Until(t, "a login uses the cached ticket", func() bool {
		return prepareOnce(t, s, Server{Host: "known.zoo.test", IP: "127.0.0.77"}) == nil
	})

	config := strings.Replace(read(t, r.Config), "dns_canonicalize_hostname = false", "", 1)
	s.Config, s.Canonicalize = write(t, t.TempDir()+"/krb5.conf", config), nil
	alias := Server{Host: "alias.zoo.test", IP: "127.0.0.77"}
	assert.ErrorContains(t, prepareOnce(t, s, alias), "check DNS", "login while DNS may still lead to a cached ticket")

	s.Keytab = r.Keytab("alice")
	err := awaitLoginError(t, s, alias, "does not know the service")
	assert.True(t, err.Retry, "Retry of %q; the KDC may know the canonical name", err)
	assert.False(t, err.NoKDC, "NoKDC of %q", err)
}

func TestSilentKDCIsDialedAgainAndEitherConnectionMayAnswer(t *testing.T) {
	t.Parallel()
	for answering, name := range []string{"the first connection is slow", "the first connection hangs"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := testport.Listen(t)
			defer l.Close()
			go func() {
				var conns [2]net.Conn
				for i := range conns {
					var err error
					if conns[i], err = l.Accept(); err != nil {
						return
					}
					defer conns[i].Close()
				}
				_, _ = io.Copy(conns[answering], conns[answering])
			}()

			ctx, cancel := context.WithTimeout(t.Context(), exchangeTimeout)
			defer cancel()
			got, err := sendHedged(ctx, "ZOO.TEST", []route{{"tcp", l.Addr().String()}}, []byte("echo"), hedgeDelay)
			require.NoError(t, err)
			assert.Equal(t, "echo", string(got.reply), "reply")
		})
	}
}

// Each copy of a request with a wrong key may count as a failed login.
func TestKDCIsNotDialedAgainBeforeTheHedgeDelay(t *testing.T) {
	t.Parallel()
	l := testport.Listen(t)
	defer l.Close()
	var dials atomic.Int32
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			defer conn.Close()
			dials.Add(1)
		}
	}()

	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := sendHedged(ctx, "ZOO.TEST", []route{{"tcp", l.Addr().String()}}, nil, time.Hour)

	assert.ErrorIs(t, err, errTimedOut, "error from a silent KDC")
	assert.LessOrEqual(t, dials.Load(), int32(1), "connections to the KDC")
}
