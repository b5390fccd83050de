package server_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// reader opens a session that accepts read-only mode.
func (e *ensemble) reader(i int, timeout int32) *wiretest.Client {
	e.t.Helper()
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		var c *wiretest.Client
		if c, err = wiretest.Dial(e.t, e.clients[i]); err != nil {
			continue
		}
		if err = c.Hello(wire.ConnectRequest{Timeout: timeout, ReadOnly: true}); err == nil && c.Resp.SessionID != 0 && c.Resp.ReadOnly {
			return c
		}
		_ = c.Conn.Close()
	}
	e.t.Fatalf("server %d gives no session for reading: %v", i+1, err)
	return nil
}

// TestReadOnlyMode: a server without a quorum answers reads and refuses writes. It accepts no client that needs to
// write, and disconnects its clients when there is a leader.
func TestReadOnlyMode(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startAdmin(t, 3, func(cfg *server.Config) { cfg.ReadOnly = true })
	global := e.connect(0)
	global.Must(wire.OpCreate, wiretest.Create("/kept", "v", 0))
	global.Must(wire.OpSync, wiretest.Read("/kept"))
	e.servers[0].SetLinks([]server.Link{{Peer: 2, Mute: true, Deaf: true}, {Peer: 3, Mute: true, Deaf: true}})
	global.Closed()

	c := e.reader(0, lives)
	var got wire.GetDataResponse
	d := wire.NewDecoder(c.Must(wire.OpGetData, wiretest.Read("/kept")).Body)
	if got.Decode(&d); string(got.Data) != "v" {
		t.Errorf("read %q", got.Data)
	}
	for _, op := range []wire.Op{wire.OpCreate, wire.OpSetData, wire.OpDelete, wire.OpSync, wire.OpMulti, wire.OpReconfig} {
		if r := c.Call(op, wiretest.Create("/no", "", 0)); r.Err != wire.CodeNotReadOnly {
			t.Errorf("%v: %v", op, r.Err)
		}
	}
	for word, want := range map[string]string{"isro": "ro", "srvr": "Mode: read-only", "mntr": "zk_server_state\tread-only"} {
		if got, err := wiretest.Word(e.clients[0], word); err != nil || !strings.Contains(got, want) {
			t.Errorf("%s says %q, %v", word, got, err)
		}
	}
	readOnly := regexp.MustCompile(`"read_only" *: *true`)
	for _, command := range []string{"isro", "srvr", "stat"} {
		if _, body := ask(t, http.MethodGet, e.admins[0]+"/commands/"+command, "", nil); !readOnly.MatchString(body) {
			t.Errorf("the admin command %s does not report read-only mode:\n%s", command, body)
		}
	}
	for name, req := range map[string]wire.ConnectRequest{
		"one that wants to write":           {Timeout: lives},
		"one with a session of all servers": {Timeout: lives, SessionID: global.Resp.SessionID, Password: global.Resp.Password, ReadOnly: true},
		"one that has seen more":            {Timeout: lives, LastZxidSeen: 1 << 40, ReadOnly: true},
	} {
		x, err := wiretest.Dial(t, e.clients[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := x.Hello(req); err == nil {
			t.Errorf("%s was given session 0x%x", name, x.Resp.SessionID)
		}
	}
	x, err := wiretest.Dial(t, e.clients[0])
	if err == nil {
		err = x.Hello(wire.ConnectRequest{Timeout: lives, SessionID: 4711, ReadOnly: true})
	}
	if err != nil || x.Resp.SessionID != 0 || x.Resp.Timeout != 0 {
		t.Errorf("a session that nobody knows: %+v, %v", x.Resp, err)
	}

	bye := e.reader(0, lives)
	bye.Must(wire.OpCloseSession, nil)
	bye.Closed()
	silent := e.reader(0, 1000)
	silent.Closed() // its timeout is over

	c = e.reader(0, lives)
	e.servers[0].SetLinks(nil)
	c.Closed()
	after := e.connect(0)
	if after.Resp.ReadOnly {
		t.Error("a server with a leader says that it is read-only")
	}
	after.Must(wire.OpCreate, wiretest.Create("/more", "", 0))
}

// TestReadOnlyModeIsAskedFor: of two servers without a quorum, only the one with readonlymode.enabled opens
// read-only sessions.
func TestReadOnlyModeIsAskedFor(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startWith(t, 3, tick, func(i int, cfg *server.Config) { cfg.ReadOnly = i == 1 })
	e.connect(0)
	e.alone(0)
	e.alone(1)
	e.reader(1, lives)
	waitWord(t, e.clients[0], "srvr", "not currently serving")
	c, err := wiretest.Dial(t, e.clients[0])
	if err == nil {
		err = c.Hello(wire.ConnectRequest{Timeout: lives, ReadOnly: true})
	}
	if err == nil && c.Resp.ReadOnly {
		t.Error("a session for reading")
	}
}
