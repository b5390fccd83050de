package ops_test

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// startGate starts a TCP proxy for the server. The proxy forwards a connection only if the "admit" callback returns
// true.
func startGate(t *testing.T, server string, admit func(client, server net.Conn) bool) string {
	t.Helper()
	return tcptest.Serve(t, testport.Listen(t), func(client net.Conn) {
		behind, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer behind.Close()
		if admit(client, behind) {
			tcptest.Join(client, behind)
		}
	})
}

// messages collects the messages that a session passes to its callbacks.
type messages struct {
	mu    sync.Mutex
	lines []string
}

func (m *messages) add(line string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lines = append(m.lines, line)
}

func (m *messages) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(m.lines, "\n")
}

func (m *messages) count(part string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Count(strings.Join(m.lines, "\n"), part)
}

func TestDialRetriesAnUnresponsiveAddress(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	var connections atomic.Int32
	addr := startGate(t, clustertest.Start(t, 1), func(client, _ net.Conn) bool {
		if connections.Add(1) > 1 {
			return true
		}
		io.Copy(io.Discard, client)
		return false
	})

	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
	require.NoError(t, err)
	c.Close()
}

// asReadOnly answers a client's srvr command or connect request as Apache ZooKeeper does in read-only mode. It
// reports whether the session was accepted.
func asReadOnly(client, server net.Conn) bool {
	head := make([]byte, 4)
	if _, err := io.ReadFull(client, head); err != nil || string(head) == "srvr" {
		io.WriteString(client, "Zookeeper version: 3.9.6\nMode: read-only\n")
		return false
	}

	var request wire.ConnectRequest
	var response wire.ConnectResponse
	frame, _ := wire.ReadFrame(io.MultiReader(strings.NewReader(string(head)), client), 1<<10, nil)
	request.Decode(new(wire.NewDecoder(frame)))
	if !request.ReadOnly {
		return false
	}

	server.Write(wire.Frame(&request))
	frame, _ = wire.ReadFrame(server, 1<<10, nil)
	response.Decode(new(wire.NewDecoder(frame)))
	response.ReadOnly, response.HasReadOnly = true, true
	client.Write(wire.Frame(&response))
	return true
}

func TestReadOnlyServerIsUsedOnlyWithoutQuorum(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	server := clustertest.Start(t, 1)
	readOnly := startGate(t, server, asReadOnly)
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{readOnly}, ConnectTimeout: 2 * time.Second})
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "Dial error for a read-only server")
	assert.ErrorContains(t, err, "it is read-only", "Dial error for a read-only server")

	var hasQuorum atomic.Bool
	other := startGate(t, server, func(net.Conn, net.Conn) bool { return hasQuorum.Load() })
	var reported messages
	cfg := ops.Config{Servers: []string{readOnly, other}, SessionTimeout: testwait.SessionTimeout, ReadOnly: true, OnMessage: reported.add, ConnectTimeout: testwait.Timeout}

	c, err := ops.Dial(t.Context(), cfg)
	require.NoError(t, err)
	defer c.Close()
	_, _, err = c.Children(t.Context(), "/")
	assert.NoError(t, err, "Children /")
	assert.Equal(t, 1, reported.count("its data may be old"), "number of warnings about stale data")

	hasQuorum.Store(true)
	testwait.Until(t, "the session leaves the read-only server", func() bool { return errors.Is(c.Err(), ops.ErrSessionExpired) })
	c, err = ops.Dial(t.Context(), cfg)
	require.NoError(t, err, "Dial after the quorum has returned")
	require.Equal(t, other, c.Server(), "Dial after the quorum has returned: connected server")
	c.Close()
}

// A read-only server rejects sessions unless localSessionsEnabled is set, so the error must name that setting.
func TestDialErrorExplainsWhyReadOnlyServerRejectedSession(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	addr := startGate(t, clustertest.Start(t, 1), func(client, _ net.Conn) bool {
		if _, err := wire.ReadFrame(client, 1<<10, nil); err == nil {
			client.Write(wire.Frame(&wire.ReplyHeader{Err: wire.CodeNotReadOnly})) // Apache ZooKeeper 3.9.6 sends this reply in read-only mode if local sessions are disabled
		}
		return false
	})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ReadOnly: true, ConnectTimeout: 2 * time.Second})
	assert.ErrorIs(t, err, ops.ErrNoQuorum, "Dial error with local sessions disabled")
	assert.ErrorContains(t, err, "localSessionsEnabled", "Dial error with local sessions disabled")
}

func TestConnectionReportsStartAndEndOfServerOutage(t *testing.T) {
	t.Parallel()
	var noQuorum atomic.Bool
	addr := startGate(t, clustertest.Start(t, 1), func(client, server net.Conn) bool { return !noQuorum.Load() || asReadOnly(client, server) })

	var reported messages
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, SessionTimeout: time.Minute, ConnectTimeout: testwait.Timeout, NoServer: func(why error) {
		if why == nil {
			why = errors.New("over")
		}
		reported.add(why.Error())
	}})
	require.NoError(t, err)
	defer c.Close()

	noQuorum.Store(true)
	c.Cut()
	testwait.Until(t, "the reason is reported", func() bool { return reported.count("it is read-only") > 0 })

	over := reported.count("over")
	noQuorum.Store(false)
	testwait.Until(t, "the recovery is reported", func() bool { return reported.count("over") > over })
}

func TestCredentialsFileIsRereadOnReconnect(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	file := filepath.Join(t.TempDir(), "secret")
	os.WriteFile(file, []byte("app:first\n"), 0o600)

	var reported messages
	cfg := ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("app:first"), File: file}}, OnMessage: reported.add, ConnectTimeout: testwait.Timeout}
	c, err := ops.Dial(t.Context(), cfg)
	require.NoError(t, err)
	defer c.Close()

	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: ops.DigestID("app", "second")}}
	must.Get(c.Create(t.Context(), "/second", nil, ops.CreateOptions{ACL: acl}))(t)

	for _, text := range []string{"app:second\n", "", "app:sec", "Error: permission denied\n", "-----BEGIN CERTIFICATE-----\n"} {
		os.WriteFile(file, []byte(text), 0o600)
		c.Cut()
		_, _, err := c.Get(t.Context(), "/second")
		assert.NoError(t, err, "Get /second after %q", text)
	}

	next, err := ops.Dial(t.Context(), cfg)
	require.NoError(t, err)
	defer next.Close()
	_, _, err = next.Get(t.Context(), "/second")
	assert.NoError(t, err, "Get on a new session")
	assert.Equal(t, 4, reported.count("continuing with the previous secret"), "matching warnings in %s", &reported)
	assert.Zero(t, reported.count("app:"), "matching warnings in %s", &reported)

	var handle ops.SessionHandle
	require.NoError(t, json.Unmarshal(must.Get(json.Marshal(c.SessionHandle()))(t), &handle))
	assert.Equal(t, file, handle.Auth[0].File, "secret file in the session handle")
	assert.Equal(t, "app:second", string(handle.Auth[0].Data), "secret in the session handle")
}
