package localcluster_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
)

// A server closes a rejected connection without giving a reason, so the client has to infer the cause.
func TestDialErrorMentionsMaxClientCnxnsWhenLimitIsReached(t *testing.T) {
	testkind.Timed(t) // the server must reject an attempt before the connect timeout expires
	t.Parallel()
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			addr := startWithConfig(t, engine, nil, "maxClientCnxns=1")
			wiretest.Connect(t, addr, sessionMillis)
			_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: time.Second})
			assert.ErrorIs(t, err, ops.ErrNoServer, "Dial above the connection limit")
			assert.ErrorContains(t, err, "maxClientCnxns", "Dial above the connection limit")
		})
	}
}

func TestDialReportsThatServerRequiresTLS(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			stores := must.Get(filepath.Abs(testStores))(t)
			addr, _ := startWithTLS(t, engine, stores+"/server.pem", stores+"/cert.pem")
			_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: testwait.Timeout})
			assert.ErrorIs(t, err, ops.ErrNoServer, "Dial without TLS")
			assert.ErrorIs(t, err, ops.ErrNeedsTLS, "Dial without TLS")
		})
	}
}

// startWithTLS starts a server with the given key store and trust store files. It returns the server's TLS and
// plaintext addresses.
func startWithTLS(t *testing.T, engine, key, trust string, lines ...string) (secure, plain string) {
	t.Helper()
	if engine == "apache" && os.Getenv("ZOOKEEPER_HOME") == "" { // Debian's 3.8 package lacks the library that TLS needs
		other := must.Get(filepath.Abs("../.cache/others/zookeeper-3.8"))(t)
		t.Setenv("ZOOKEEPER_HOME", other)
	}

	l := testport.Listen(t)
	secure = l.Addr().String()
	_ = l.Close() // free the port for the server
	_, port, _ := net.SplitHostPort(secure)

	lines = append(lines, "secureClientPort="+port, "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+key, "ssl.trustStore.location="+trust)
	if engine == "apache" {
		lines = append(lines, "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory")
	}
	plain = startWithConfig(t, engine, nil, lines...)

	testwait.Until(t, "the TLS port accepts connections", func() bool {
		c, err := net.Dial("tcp", secure)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	return secure, plain
}

// TestClientRejectsValuesThatExceedJuteMaxbuffer checks that values below the server's jute.maxbuffer can be written
// and read, and that the client rejects larger values before sending them.
func TestClientRejectsValuesThatExceedJuteMaxbuffer(t *testing.T) {
	for _, engine := range engines() {
		for _, limit := range []int{20_000, 3_000_000} {
			t.Run(fmt.Sprint(engine, limit), func(t *testing.T) {
				addr := startWithConfig(t, engine, []string{fmt.Sprint("-Djute.maxbuffer=", limit)})
				c := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, MaxBuffer: limit,
					ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout}))(t)
				defer c.Close()

				_, err := c.Create(t.Context(), "/large", make([]byte, limit-500), ops.CreateOptions{})
				assert.NoError(t, err)
				data, _, err := c.Get(t.Context(), "/large")
				assert.NoError(t, err, "read the large value")
				assert.Equal(t, limit-500, len(data), "length of the large value")

				_, err = c.Set(t.Context(), "/large", make([]byte, limit), ops.Any)
				assert.ErrorIs(t, err, ops.ErrTooLarge, "write a value above the limit")
			})
		}
	}
}
