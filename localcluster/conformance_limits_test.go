package localcluster_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster"
)

// startWithConfig starts a server with the given JVM flags and zoo.cfg lines, and returns its client address.
func startWithConfig(t *testing.T, engine string, flags []string, lines ...string) string {
	t.Helper()
	dir := t.TempDir()
	l := testport.Listen(t)
	addr := l.Addr().String()
	_ = l.Close() // free the port for the server
	_, port, _ := net.SplitHostPort(addr)

	lines = append(lines, "dataDir="+filepath.Join(dir, "data"), "clientPort="+port, "clientPortAddress=127.0.0.1", "admin.enableServer=false")
	cfg := filepath.Join(dir, "test.cfg")
	require.NoError(t, os.WriteFile(cfg, []byte(filepath.ToSlash(strings.Join(lines, "\n"))), 0o600))

	if engine == "apache" {
		startApache(t, cfg, flags)
	} else {
		startServe(t, cfg, flags)
	}

	testwait.Until(t, "the server accepts requests", func() bool {
		response, err := wiretest.Word(addr, "srvr")
		return err == nil && strings.Contains(response, "Mode: standalone")
	})
	return addr
}

func startApache(t *testing.T, cfg string, flags []string) {
	t.Helper()
	cmd := must.Get(localcluster.ApacheServer(cfg, flags...))(t)
	var log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	testproc.KillOnTestExit(cmd)
	require.NoError(t, cmd.Start())

	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // a killed process always reports an error
		if t.Failed() {
			t.Log(log.String())
		}
	})
}

func startServe(t *testing.T, cfg string, flags []string) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var log syncBuffer
	o := localcluster.ServeOptions{Config: cfg, Log: &log}
	for _, f := range flags {
		o.Properties = append(o.Properties, strings.TrimPrefix(f, "-D"))
	}

	done := make(chan error, 1)
	go func() { done <- localcluster.Serve(ctx, o) }()

	var once sync.Once
	stop = func() {
		once.Do(func() {
			cancel()
			if err := <-done; err != nil {
				t.Errorf("serve: %v\n%s", err, log.String())
			}
		})
	}
	t.Cleanup(stop)
	return stop
}

// syncBuffer is a buffer that is safe for concurrent use.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// The test covers the limits on the number of connections, the session timeout and the frame size.
func TestServerEnforcesConfiguredLimits(t *testing.T) {
	for _, engine := range engines() {
		t.Run(engine, func(t *testing.T) {
			t.Run("connections per address", func(t *testing.T) { checkPerAddressConnectionLimit(t, engine) })
			t.Run("total connections", func(t *testing.T) { checkTotalConnectionLimit(t, engine) })
			t.Run("session timeouts", func(t *testing.T) { checkSessionTimeoutLimits(t, engine) })
			t.Run("frame size", func(t *testing.T) { checkFrameLimits(t, engine) })
		})
	}
}

// rejectsConnection connects from the given local IP address and reports whether the server closes the connection
// without responding.
func rejectsConnection(t *testing.T, addr, from string) bool {
	t.Helper()
	d := net.Dialer{Timeout: testwait.Timeout, LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	nc, err := d.Dial("tcp", addr)
	if err != nil {
		return true // the reset can arrive before Dial returns
	}
	defer nc.Close()

	_ = nc.SetDeadline(time.Now().Add(testwait.Timeout))
	if _, err := io.WriteString(nc, "srvr"); err != nil {
		return true
	}

	response, err := io.ReadAll(nc)
	if err == nil && len(response) > 0 {
		assert.Contains(t, string(response), "Mode: ", "srvr response")
	}
	return len(response) == 0
}

// checkPerAddressConnectionLimit checks that maxClientCnxns counts all connections from one address, with or without a
// session, and that closing a connection frees its slot.
func checkPerAddressConnectionLimit(t *testing.T, engine string) {
	addr := startWithConfig(t, engine, nil, "maxClientCnxns=3")

	var all []*wiretest.Client
	// Retry, because the connection that checked whether the server had started may still count toward maxClientCnxns.
	testwait.Until(t, "three sessions are open", func() bool {
		if len(all) < 3 {
			if c, err := wiretest.Dial(t, addr); err == nil && c.Hello(wire.ConnectRequest{Timeout: sessionMillis, Password: make([]byte, 16)}) == nil {
				all = append(all, c)
			}
		}
		return len(all) == 3
	})

	for range 5 {
		require.True(t, rejectsConnection(t, addr, "127.0.0.1"), "the server must reject a fourth connection")
	}
	if runtime.GOOS == "linux" {
		assert.False(t, rejectsConnection(t, addr, "127.0.0.2"), "the server must accept a connection from another address")
	}
	for _, c := range all { // existing connections are unaffected
		c.Must(wire.OpExists, wiretest.Read("/"))
	}

	all[0].Must(wire.OpCloseSession, nil)
	testwait.Until(t, "the server accepts a new connection", func() bool { return !rejectsConnection(t, addr, "127.0.0.1") })
}

// checkTotalConnectionLimit checks that maxCnxns counts the connections from all addresses.
func checkTotalConnectionLimit(t *testing.T, engine string) {
	addr := startWithConfig(t, engine, nil, "maxCnxns=1")
	var c *wiretest.Client
	testwait.Until(t, "a session is open", func() bool {
		var err error
		c, err = wiretest.Dial(t, addr)
		return err == nil && c.Hello(wire.ConnectRequest{Timeout: sessionMillis, Password: make([]byte, 16)}) == nil
	})

	assert.True(t, rejectsConnection(t, addr, "127.0.0.1"), "the server must reject a second connection")
	if runtime.GOOS == "linux" {
		assert.True(t, rejectsConnection(t, addr, "127.0.0.2"), "the server must reject a connection from another address")
	}
	c.Must(wire.OpExists, wiretest.Read("/"))
}

// checkSessionTimeoutLimits checks that minSessionTimeout and maxSessionTimeout override the limits derived from
// tickTime.
func checkSessionTimeoutLimits(t *testing.T, engine string) {
	addr := startWithConfig(t, engine, nil, "tickTime=2000", "minSessionTimeout=1500", "maxSessionTimeout=90000")
	for asked, given := range map[int32]int32{-5: 1500, 0: 1500, 1499: 1500, 1501: 1501, 4000: 4000, 89_999: 89_999, 2_000_000_000: 90_000} {
		c := wiretest.Connect(t, addr, asked)
		assert.Equal(t, given, c.Resp.Timeout, "session timeout after requesting %d ms", asked)
		if given >= 60_000 { // a shorter session may have expired already
			c.Must(wire.OpCloseSession, nil)
		}
		_ = c.Conn.Close()
	}
}

// checkFrameLimits checks that the server accepts a frame of jute.maxbuffer bytes, and closes the connection if a frame
// is longer.
func checkFrameLimits(t *testing.T, engine string) {
	for _, limit := range []int{2000, 200} {
		checkFrameLimit(t, engine, limit)
	}
}

func checkFrameLimit(t *testing.T, engine string, limit int) {
	t.Helper()
	addr := startWithConfig(t, engine, []string{fmt.Sprintf("-Djute.maxbuffer=%d", limit)})
	c := wiretest.Connect(t, addr, sessionMillis)
	empty := len(wire.Frame(wiretest.Create("/a", "", 0))) - 4 + 8 // subtract the length prefix and add the request header

	c.Must(wire.OpCreate, wiretest.Create("/a", strings.Repeat("x", limit-empty), 0))

	c.Send(wire.OpCreate, wiretest.Create("/b", strings.Repeat("x", limit+1-empty), 0))
	c.Closed()

	c = wiretest.Connect(t, addr, sessionMillis)
	assert.Equal(t, wire.CodeNoNode, c.Call(wire.OpExists, wiretest.Read("/b")).Err, "exists after an oversized create")
}

// TestServerStoresTransactionLogInDataLogDir checks that the write-ahead log is stored in dataLogDir, and that a second
// server cannot use that directory.
func TestServerStoresTransactionLogInDataLogDir(t *testing.T) {
	testkind.Slow(t)
	dir := t.TempDir()
	cfg := filepath.Join(dir, "zoo.cfg")
	write := func(name, text string) {
		t.Helper()
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(filepath.ToSlash(text)), 0o600))
	}

	l := testport.Listen(t)
	addr := l.Addr().String()
	_ = l.Close() // free the port for the server
	_, port, _ := net.SplitHostPort(addr)
	write("zoo.cfg", fmt.Sprintf("dataDir=%s/data\ndataLogDir=%s/log\nclientPort=%s\nsnapCount=10\n", dir, dir, port))

	for run := range 2 {
		stop := startServe(t, cfg, nil)
		var c *wiretest.Client
		testwait.Until(t, "a session is open", func() bool {
			var err error
			c, err = wiretest.Dial(t, addr)
			return err == nil && c.Hello(wire.ConnectRequest{Timeout: sessionMillis, Password: make([]byte, 16)}) == nil
		})

		for i := range 25 {
			c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/%d-%d", run, i), "", 0))
		}
		stat := c.Must(wire.OpGetData, wiretest.Read("/"))
		_, s := wiretest.Data(t, stat)
		assert.Equal(t, int32(25*(run+1)+1), s.NumChildren, "number of children of / in run %d", run)

		other := localcluster.ServeOptions{Config: filepath.Join(dir, "other.cfg"), Log: io.Discard}
		write("other.cfg", fmt.Sprintf("dataDir=%s/other\ndataLogDir=%s/log\nclientPort=0\n", dir, dir))
		err := localcluster.Serve(t.Context(), other)
		assert.ErrorContains(t, err, filepath.FromSlash("log/zooctl is in use"), "start a second server with the same dataLogDir")
		stop()
	}

	assert.NoDirExists(t, filepath.Join(dir, "data/zooctl/wal"), "log in dataDir")
	assert.DirExists(t, filepath.Join(dir, "log/zooctl/wal"), "log in dataLogDir")
	// The writes exceeded snapCount, so the server must have taken a snapshot.
	snaps, _ := filepath.Glob(filepath.Join(dir, "data/zooctl/snap/*.snap"))
	assert.NotEmpty(t, snaps, "snapshot files")

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "log")))
	err := localcluster.Serve(t.Context(), localcluster.ServeOptions{Config: cfg, Log: io.Discard})
	assert.ErrorContains(t, err, "has no log", "start after deleting the log")
}
