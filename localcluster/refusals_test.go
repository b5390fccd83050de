package localcluster_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestClientsLearnWhyNoSessionOpens: Apache ZooKeeper closes the connection without a word, whatever
// the reason.
func TestClientsLearnWhyNoSessionOpens(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			t.Run("limit of connections", func(t *testing.T) { namesLimit(t, engine) })
			t.Run("TLS", func(t *testing.T) { namesTLS(t, engine) })
		})
	}
}

func namesLimit(t *testing.T, engine string) {
	addr := configured(t, engine, nil, "maxClientCnxns=1")
	wiretest.Connect(t, addr, 20_000)
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: time.Second})
	if !errors.Is(err, ops.ErrNoServer) || !strings.Contains(err.Error(), "maxClientCnxns") {
		t.Error(err)
	}
}

func namesTLS(t *testing.T, engine string) {
	stores, err := filepath.Abs("../internal/auth/keystore/testdata")
	if err != nil {
		t.Fatal(err)
	}
	addr, _ := secured(t, engine, stores+"/server.pem", stores+"/cert.pem")
	_, err = ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: time.Minute})
	if !errors.Is(err, ops.ErrNoServer) || !errors.Is(err, ops.ErrNeedsTLS) {
		t.Error(err)
	}
}

// secured starts a server with a port for TLS, and returns that and the plain one. It has the key in
// one file, and trusts the certificates in another.
func secured(t *testing.T, engine, key, trust string, lines ...string) (secure, plain string) {
	t.Helper()
	if engine == "apache" && os.Getenv("ZOOKEEPER_HOME") == "" { // Debian's 3.8 comes without the library that TLS takes
		other, err := filepath.Abs("../.cache/others/zookeeper-3.8")
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv("ZOOKEEPER_HOME", other)
	}
	l := wiretest.Listen(t)
	secure = l.Addr().String()
	_ = l.Close() // the server wants its port
	_, port, _ := net.SplitHostPort(secure)
	lines = append(lines, "secureClientPort="+port, "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+key, "ssl.trustStore.location="+trust)
	if engine == "apache" {
		lines = append(lines, "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory")
	}
	plain = configured(t, engine, nil, lines...)
	clustertest.Until(t, "the port for TLS accepts connections", func() bool {
		c, err := net.Dial("tcp", secure)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	return secure, plain
}

// TestClientsKnowOtherLimits: values up to the servers' jute.maxbuffer are written and read, and longer
// ones are refused before they are sent.
func TestClientsKnowOtherLimits(t *testing.T) {
	for _, engine := range engines() {
		for _, limit := range []int{20_000, 3_000_000} {
			t.Run(fmt.Sprint(engine, limit), func(t *testing.T) {
				addr := configured(t, engine, []string{fmt.Sprint("-Djute.maxbuffer=", limit)})
				c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, MaxBuffer: limit})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				if _, err := c.Create(t.Context(), "/large", make([]byte, limit-500), ops.CreateOptions{}); err != nil {
					t.Error(err)
				}
				if data, _, err := c.Get(t.Context(), "/large"); err != nil || len(data) != limit-500 {
					t.Error(len(data), err)
				}
				if _, err := c.Set(t.Context(), "/large", make([]byte, limit), ops.Any); !errors.Is(err, ops.ErrTooLarge) {
					t.Errorf("a longer value: %v", err)
				}
			})
		}
	}
}
