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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// frontOf starts a listener that passes a connection to server if admit returns true.
func frontOf(t *testing.T, server string, admit func(client, server net.Conn) bool) string {
	t.Helper()
	l := wiretest.Listen(t)
	var wg sync.WaitGroup
	t.Cleanup(func() {
		l.Close()
		wg.Wait()
	})
	wg.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			wg.Go(func() {
				defer client.Close()
				behind, err := net.Dial("tcp", server)
				if err != nil {
					return
				}
				defer behind.Close()
				if admit(client, behind) {
					wg.Go(func() { io.Copy(client, behind); client.Close() })
					io.Copy(behind, client)
				}
			})
		}
	})
	return l.Addr().String()
}

// messages collects what a session reports.
type messages struct {
	mu    sync.Mutex
	lines []string
}

func (m *messages) add(line string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lines = append(m.lines, line)
}

func (m *messages) count(part string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Count(strings.Join(m.lines, "\n"), part)
}

func TestSilentAddressGetsAnotherConnection(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	var connections atomic.Int32
	addr := frontOf(t, clustertest.Start(t, 1), func(client, _ net.Conn) bool {
		if connections.Add(1) > 1 {
			return true
		}
		io.Copy(io.Discard, client)
		return false
	})
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ConnectTimeout: clustertest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}

// asReadOnly answers as Apache ZooKeeper does in read-only mode.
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

func TestReadOnlyServerIsTheLastResortOfReaders(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	server := clustertest.Start(t, 1)
	readOnly := frontOf(t, server, asReadOnly)
	if _, err := ops.Dial(t.Context(), ops.Config{Servers: []string{readOnly}, ConnectTimeout: 2 * time.Second}); !errors.Is(err, ops.ErrNoQuorum) || !strings.Contains(err.Error(), "it is read-only") {
		t.Error(err)
	}
	var hasQuorum atomic.Bool
	other := frontOf(t, server, func(net.Conn, net.Conn) bool { return hasQuorum.Load() })
	var said messages
	cfg := ops.Config{Servers: []string{readOnly, other}, ReadOnly: true, OnMessage: said.add, ConnectTimeout: clustertest.Patience}
	c, err := ops.Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, _, err := c.Children(t.Context(), "/"); err != nil || said.count("its data may be old") != 1 {
		t.Error(err, said.lines)
	}
	hasQuorum.Store(true)
	clustertest.Until(t, "the session leaves the read-only server", func() bool { return errors.Is(c.Err(), ops.ErrSessionExpired) })
	if c, err = ops.Dial(t.Context(), cfg); err != nil || c.Server() != other {
		t.Fatal(err, "or the read-only server is used again")
	}
	c.Close()
}

func TestReadOnlyServerWithoutLocalSessionsIsNamed(t *testing.T) {
	t.Parallel()
	addr := frontOf(t, clustertest.Start(t, 1), func(client, _ net.Conn) bool {
		if _, err := wire.ReadFrame(client, 1<<10, nil); err == nil {
			client.Write(wire.Frame(&wire.ReplyHeader{Err: wire.CodeNotReadOnly})) // as Apache ZooKeeper 3.9.6 does
		}
		return false
	})
	_, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, ReadOnly: true, ConnectTimeout: 2 * time.Second})
	if !errors.Is(err, ops.ErrNoQuorum) || !strings.Contains(err.Error(), "localSessionsEnabled") {
		t.Error(err)
	}
}

func TestSessionSaysWhyItHasNoServer(t *testing.T) {
	t.Parallel()
	var noQuorum atomic.Bool
	addr := frontOf(t, clustertest.Start(t, 1), func(client, server net.Conn) bool { return !noQuorum.Load() || asReadOnly(client, server) })
	var said messages
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{addr}, SessionTimeout: time.Minute, ConnectTimeout: clustertest.Patience, NoServer: func(why error) {
		if why == nil {
			why = errors.New("over")
		}
		said.add(why.Error())
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	noQuorum.Store(true)
	c.Cut()
	clustertest.Until(t, "the reason is reported", func() bool { return said.count("it is read-only") > 0 })
	over := said.count("over")
	noQuorum.Store(false)
	clustertest.Until(t, "the end is reported", func() bool { return said.count("over") > over })
}

func TestEachConnectionReadsTheSecret(t *testing.T) {
	t.Parallel()
	server := clustertest.Start(t, 1)
	file := filepath.Join(t.TempDir(), "secret")
	os.WriteFile(file, []byte("app:first\n"), 0o600)
	var said messages
	cfg := ops.Config{Servers: []string{server}, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("app:first"), File: file}}, OnMessage: said.add, ConnectTimeout: clustertest.Patience}
	c, err := ops.Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: ops.DigestID("app", "second")}}
	if _, err := c.Create(t.Context(), "/second", nil, ops.CreateOptions{ACL: acl}); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"app:second\n", "", "app:sec", "Error: permission denied\n", "-----BEGIN CERTIFICATE-----\n"} {
		os.WriteFile(file, []byte(text), 0o600)
		c.Cut()
		if _, _, err := c.Get(t.Context(), "/second"); err != nil {
			t.Errorf("after %q: %v", text, err)
		}
	}
	next, err := ops.Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	if _, _, err := next.Get(t.Context(), "/second"); err != nil {
		t.Error("the next session:", err)
	}
	if said.count("continuing with the previous secret") != 4 || said.count("app:") != 0 {
		t.Errorf("%q", said.lines)
	}
	var guard ops.SessionHandle
	if text, _ := json.Marshal(c.SessionHandle()); json.Unmarshal(text, &guard) != nil || guard.Auth[0].File != file || string(guard.Auth[0].Data) != "app:second" {
		t.Errorf("the ticket has %q", guard.Auth)
	}
}
