package server_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestSessionTimeoutIsClamped(t *testing.T) {
	t.Parallel()
	e := startWith(t, 1, tick, func(_ int, cfg *server.Config) { cfg.MaxTimeout = 0 })
	for ask, want := range map[int32]int32{1: 200, 1000: 1000, 100_000_000: 2000} {
		if got := wiretest.Connect(t, e.clients[0], ask).Resp.Timeout; got != want {
			t.Errorf("asked for %d ms: got %d, want %d", ask, got, want)
		}
	}
}

func TestSessionMovesToAnotherServer(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	old := wiretest.Connect(t, e.clients[0], lives)
	old.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))

	bad, err := wiretest.Dial(t, e.clients[1])
	if err != nil {
		t.Fatal(err)
	}
	if err := bad.Hello(wire.ConnectRequest{Timeout: lives, SessionID: old.Resp.SessionID, Password: bytes.Repeat([]byte{7}, 16)}); err != nil {
		t.Fatal(err)
	}
	if bad.Resp.Timeout != 0 || bad.Resp.SessionID != 0 || !bytes.Equal(bad.Resp.Password, make([]byte, 16)) {
		t.Errorf("a bad password got %+v", bad.Resp)
	}
	bad.Closed()
	old.Must(wire.OpExists, wiretest.Read("/e")) // and the session is untouched

	c, err := wiretest.Dial(t, e.clients[1])
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Hello(wire.ConnectRequest{Timeout: lives, SessionID: old.Resp.SessionID, Password: old.Resp.Password}); err != nil {
		t.Fatal(err)
	}
	if c.Resp.SessionID != old.Resp.SessionID {
		t.Fatalf("session 0x%x became 0x%x", old.Resp.SessionID, c.Resp.SessionID)
	}
	old.Closed()
	c.Must(wire.OpExists, wiretest.Read("/e"))
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/e", Data: []byte("x"), Version: -1})
}

func TestLastZxidAheadIsRefused(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	wiretest.Connect(t, e.clients[0], lives)
	c, err := wiretest.Dial(t, e.clients[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Hello(wire.ConnectRequest{Timeout: lives, LastZxidSeen: 1 << 60}); err == nil {
		t.Errorf("a client from the future got %+v", c.Resp)
	}
}

// TestSilentSessionsExpire: the session of a silent client expires, with its ephemeral znodes. That of a client
// that only pings does not. Both hold on every server.
func TestSilentSessionsExpire(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const short = 3000 // milliseconds: enough to do what is done before the silence
	e := startEnsemble(t, 3, tick)
	var silent, watchers []*wiretest.Client
	for i, addr := range e.clients {
		s, w := wiretest.Connect(t, addr, short), wiretest.Connect(t, e.clients[(i+1)%3], lives)
		path := fmt.Sprintf("/e%d", i)
		s.Must(wire.OpCreate, wiretest.Create(path, "", wire.FlagEphemeral))
		w.Must(wire.OpSync, &wire.PathRequest{Path: path})
		w.Must(wire.OpExists, wiretest.ReadWatch(path))
		silent, watchers = append(silent, s), append(watchers, w)
	}
	pinging := wiretest.Connect(t, e.clients[0], short)
	gap, last := time.Duration(0), time.Now()
	for began := last; time.Since(began) < 2*short*time.Millisecond; time.Sleep(tick) {
		pinging.Send(wire.OpPing, nil)
		if _, err := pinging.TryRecv(); err != nil && gap < short*time.Millisecond/2 {
			t.Fatalf("a session that pings every %v has ended: %v", gap, err)
		}
		gap, last = max(gap, time.Since(last)), time.Now()
	}
	for i, w := range watchers {
		if got := w.Event(); got.Type != wire.EventNodeDeleted || got.Path != fmt.Sprintf("/e%d", i) {
			t.Errorf("event %+v", got)
		}
		silent[i].Closed()
	}
}

func TestCloseSession(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	w := wiretest.Connect(t, e.clients[1], lives)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))
	w.Must(wire.OpSync, &wire.PathRequest{Path: "/e"})
	w.Must(wire.OpExists, wiretest.ReadWatch("/e"))
	c.Must(wire.OpCloseSession, nil)
	c.Closed()
	if got := w.Event(); got.Type != wire.EventNodeDeleted || got.Path != "/e" {
		t.Errorf("event %+v", got)
	}
}

// TestSessionsSurviveRestart: sessions, their passwords and ephemerals are in
// the log.
func TestSessionsSurviveRestart(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", wire.FlagEphemeral))
	e.stopAll()
	for i := range e.servers {
		e.restart(i)
	}
	for end := time.Now().Add(patience); ; time.Sleep(2 * time.Millisecond) {
		again, err := wiretest.Dial(t, e.clients[2])
		if err != nil {
			t.Fatal(err)
		}
		if err = again.Hello(wire.ConnectRequest{Timeout: lives, SessionID: c.Resp.SessionID, Password: c.Resp.Password}); err == nil {
			if again.Resp.SessionID != c.Resp.SessionID {
				t.Fatalf("session 0x%x is gone", c.Resp.SessionID)
			}
			again.Must(wire.OpExists, wiretest.Read("/e"))
			return
		}
		if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}
