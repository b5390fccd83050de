//go:build unix

package recipes_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// startApacheEnsemble starts three Apache ZooKeeper servers that can be isolated from each other.
func startApacheEnsemble(t *testing.T) partitionableEnsemble {
	t.Helper()
	e, ok := startInNamespaces(t)
	if !ok {
		e = startBehindRelays(t)
	}

	testwait.Until(t, "all servers are ready and have a leader", func() bool {
		serve := 0
		for i, addr := range e.servers {
			text := srvr(addr)
			if strings.Contains(text, "Mode: leader") {
				e.leader = i
			}
			if strings.Contains(text, "Mode: ") {
				serve++
			}
		}
		return serve == len(e.servers) && e.leader >= 0
	})

	return e
}

// startApache starts one Apache ZooKeeper server. The "wrapper" parameter is an optional command that runs java, for
// example in a network namespace. The "peers" parameter holds the server.N lines for zoo.cfg.
func startApache(t *testing.T, wrapper []string, id int, client, peers string) {
	t.Helper()
	jars := "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar"
	if dist := os.Getenv("ZOOCTL_TEST_DIST"); dist != "" {
		jars = filepath.Join(dist, "*") + ":" + filepath.Join(dist, "lib", "*") // dist is a directory of jars or an unpacked release
	}
	server := apachetest.Server{
		Dir: t.TempDir(), ID: id, ClassPath: jars, Prefix: wrapper, JVM: []string{"-Xmx200m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"},
		Config: []string{"tickTime=1000", "initLimit=10", "syncLimit=5", "dataDir=./data", "clientPort=" + client, "clientPortAddress=127.0.0.1", "4lw.commands.whitelist=*", peers},
	}
	server.Run(t)
}

// startBehindRelays starts servers that communicate through TCP relays, so that a test can drop the traffic between
// servers. It is only a fallback for systems without network namespaces, because servers can bypass the relays once
// they learn each other's real addresses.
func startBehindRelays(t *testing.T) partitionableEnsemble {
	t.Helper()
	const n = 3
	var mute [n]atomic.Bool
	var client, quorum, election [n]string
	for i := range n {
		client[i], quorum[i], election[i] = freePort(t), freePort(t), freePort(t)
	}

	e := partitionableEnsemble{leader: -1, isolate: func(i int) { mute[i].Store(true) }}
	for i := range n {
		var peers strings.Builder
		for j := range n {
			q, l := quorum[j], election[j]
			if j != i {
				silent := func() bool { return mute[i].Load() || mute[j].Load() }
				q, l = relay(t, q, silent), relay(t, l, silent)
			}
			fmt.Fprintf(&peers, "server.%d=127.0.0.1:%s:%s\n", j+1, q, l)
		}

		startApache(t, nil, i+1, client[i], peers.String())
		e.servers = append(e.servers, "127.0.0.1:"+client[i])
	}

	return e
}

// freePort returns an unused port that is reserved for this test.
func freePort(t *testing.T) string {
	t.Helper()
	l := testport.Listen(t)
	_ = l.Close() // free the port for the server
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

func srvr(addr string) string {
	nc, err := net.DialTimeout("tcp", addr, time.Second)
	if err != nil {
		return ""
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(10 * time.Second))
	_, _ = io.WriteString(nc, "srvr")
	text, _ := io.ReadAll(nc)
	return string(text)
}

// relay starts a TCP relay to the given local port and returns the relay's port. While silent returns true, the
// relay drops the traffic in both directions but keeps the connections open.
func relay(t *testing.T, to string, silent func() bool) (port string) {
	t.Helper()
	return relayTo(t, func() (net.Conn, error) { return net.Dial("tcp", "127.0.0.1:"+to) }, silent)
}

// relayTo starts a TCP relay and returns its port. The relay calls dial to open each upstream connection, and drops
// all traffic while silent returns true.
func relayTo(t *testing.T, dial func() (net.Conn, error), silent func() bool) (port string) {
	t.Helper()
	addr := tcptest.Serve(t, testport.Listen(t), func(client net.Conn) {
		if server, err := dial(); err == nil {
			tcptest.Join(lossyConn{client, silent}, lossyConn{server, silent})
		}
	})
	_, port, _ = net.SplitHostPort(addr)
	return port
}

// lossyConn discards writes while silent returns true.
type lossyConn struct {
	net.Conn
	silent func() bool
}

func (c lossyConn) Write(b []byte) (int, error) {
	if c.silent() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}
