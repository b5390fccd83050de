package localcluster_test

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformFourLetterWords checks the main fields in the responses to ZooKeeper's four-letter commands. The server must
// accept a newline after a command, and must not respond to an unknown command.
func conformFourLetterWords(t *testing.T, s *conformanceCluster) {
	modes := map[string]int{}
	for _, addr := range s.servers {
		for w, want := range map[string][]string{
			"ruok": {"imok"}, "ruok\n": {"imok"}, "isro": {"rw"},
			"srvr": {"Zookeeper version: 3.", ", built on ", "\nLatency min/avg/max: ", "\nReceived: ", "\nSent: ", "\nConnections: ", "\nOutstanding: ", "\nZxid: 0x", "\nMode: ", "\nNode count: "},
			"stat": {"Zookeeper version: 3.", "\nClients:\n", "\nMode: ", "\nNode count: "},
			"mntr": {"zk_version\t3.", "zk_server_state\t", "zk_num_alive_connections\t", "zk_outstanding_requests\t", "zk_znode_count\t", "zk_watch_count\t",
				"zk_ephemerals_count\t", "zk_approximate_data_size\t", "zk_packets_received\t", "zk_packets_sent\t", "zk_uptime\t", "zk_quorum_size\t3"},
			"envi": {"Environment:\n", "zookeeper.version=3.", "host.name=", "java.version=", "os.name=", "os.arch="},
			"conf": {"clientPort=", "dataDir=", "tickTime=2000", "minSessionTimeout=4000", "maxSessionTimeout=40000", "serverId=", "membership: \nserver.1=127.0.0.1:"},
			"xxxx": {""},
		} {
			got, err := wiretest.Word(addr, w)
			assert.NoError(t, err, "send %q", w)
			for _, part := range want {
				assert.Contains(t, got, part, "response to %q", w)
			}
			if w == "xxxx" || strings.HasPrefix(w, "ruok") || w == "isro" {
				assert.Equal(t, want[0], got, "response to %q", w)
			}
			if w == "srvr" {
				_, mode, _ := strings.Cut(got, "\nMode: ")
				mode, _, _ = strings.Cut(mode, "\n")
				modes[mode]++
			}
		}
	}

	assert.Equal(t, map[string]int{"follower": 2, "leader": 1}, modes, "number of servers in each mode")
}

// conformMalformedInput checks that the server closes a connection that sends invalid data, without affecting other
// clients.
func conformMalformedInput(t *testing.T, s *conformanceCluster) {
	good := s.connect(t, 0)
	for name, b := range map[string]string{
		"HTTP request":                "GET / HTTP/1.1\r\nHost: x\r\n\r\n",
		"arbitrary bytes":             strings.Repeat("\xff\x00\xa5", 100),
		"huge length":                 "\x7f\xff\xff\xff" + strings.Repeat("x", 100),
		"negative length":             "\x80\x00\x00\x00" + strings.Repeat("x", 100),
		"length just above the limit": "\x00\x10\x00\x00" + strings.Repeat("x", 100),
		"truncated handshake":         "\x00\x00\x00\x04abcd",
		"empty frame":                 "\x00\x00\x00\x00",
	} {
		c := must.Get(wiretest.Dial(t, s.servers[0]))(t)
		_, _ = c.Conn.Write([]byte(b)) // the server may close the connection during the write
		t.Run(name, func(*testing.T) { c.Closed() })
	}

	// Send a truncated request on an established session.
	bad := s.connect(t, 0)
	must.Get(bad.Conn.Write(append([]byte{0, 0, 0, 12, 0, 0, 0, 9, 0, 0, 0, 4}, 0, 0, 0, 100)))(t)
	r, err := bad.TryRecv()
	if err == nil {
		assert.NotEqual(t, wire.CodeOK, r.Err, "reply to a truncated request")
	}

	good.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
}

// conformFrameLimit checks that a request larger than the default jute.maxbuffer closes the connection and has no
// effect.
func conformFrameLimit(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root, Data: make([]byte, 1_048_000), Version: -1})

	big := wire.Frame(&wire.RequestHeader{Xid: 9, Op: wire.OpSetData}, &wire.SetDataRequest{Path: root, Data: make([]byte, 1_048_577), Version: -1})
	// The server may reset the connection during the write. Wine does not always wake a blocked writer then.
	go func() { _, _ = c.Conn.Write(big) }()
	c.Closed()

	got, _ := wiretest.Data(t, s.connect(t, 0).Must(wire.OpGetData, wiretest.Read(root)))
	assert.Equal(t, 1_048_000, len(got), "data length after an oversized write")
}

// conformMemory checks that clients cannot exhaust an embedded server's memory by announcing large frames or by never
// reading replies. It does not apply to Apache ZooKeeper, whose heap is limited by the JVM.
func conformMemory(t *testing.T, s *conformanceCluster) {
	st := must.Get(s.cluster.Status(s.ctx))(t)
	before := residentBytes(t, st.Nodes[0].PID)
	if s.engine != "embedded" || before == 0 {
		return
	}

	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root, Data: make([]byte, 500_000), Version: -1})

	for range 500 { // each connection sends the length prefix of a 1 MB frame, but only three bytes of data
		nc := must.Get(net.Dial("tcp", s.servers[0]))(t)
		defer nc.Close()
		must.Get(nc.Write([]byte{0, 0x0f, 0xff, 0xff, 1, 2, 3}))(t)
	}

	nonReader := s.connect(t, 0)
	one := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpGetData}, wiretest.Read(root))
	_ = nonReader.Conn.SetWriteDeadline(time.Now().Add(2 * time.Second)) // writes block once the server applies backpressure
	for range 10_000 {                                                   // the replies would total 5 GB
		if _, err := nonReader.Conn.Write(one); err != nil {
			break
		}
	}

	c.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
	grown := residentBytes(t, st.Nodes[0].PID) - before
	t.Logf("the server grew by %d MiB", grown>>20)
	assert.LessOrEqual(t, grown, int64(300<<20), "growth of the server's resident memory, in bytes") // the generous limit allows for the race detector
}

// residentBytes returns the resident memory of a process, or 0 if it is unavailable.
func residentBytes(t *testing.T, pid int) int64 {
	t.Helper()
	if runtime.GOOS != "linux" { // under Wine, /proc would show an unrelated Linux process
		return 0
	}

	f, err := os.Open(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0
	}
	defer f.Close()

	for sc := bufio.NewScanner(f); sc.Scan(); {
		var kb int64
		if n, _ := fmt.Sscanf(sc.Text(), "VmRSS: %d kB", &kb); n == 1 {
			return kb << 10
		}
	}
	return 0
}

// conformQuorum checks that a server without a quorum disconnects its clients and rejects new sessions. The server's
// data must be intact when the quorum returns.
func conformQuorum(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)

	must.Get(s.cluster.Stop(s.ctx, []string{"2", "3"}))(t)
	c.Closed()
	testwait.Until(t, "the server reports that it is not serving", func() bool {
		got, err := wiretest.Word(s.servers[0], "srvr")
		return err == nil && got == "This ZooKeeper instance is not currently serving requests\n"
	})

	lone := must.Get(wiretest.Dial(t, s.servers[0]))(t)
	assert.Error(t, lone.Hello(wire.ConnectRequest{Timeout: 10_000}), "open a session without a quorum")

	must.Get(s.cluster.Start(s.ctx, []string{"2", "3"}))(t)
	s.connect(t, 0).Must(wire.OpExists, wiretest.Read(root))
}
