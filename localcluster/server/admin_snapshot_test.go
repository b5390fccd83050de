package server_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestSnapshotAndRestore: a snapshot that is restored through a follower replaces the tree of every server, also
// after a restart, and zxids keep growing.
func TestSnapshotAndRestore(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startAdmin(t, 3, asIs)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/a", "before", 0))
	for i := range 40 {
		c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/a/%d", i), strings.Repeat("x", 100_000), 0))
	}
	last := c.Must(wire.OpCreate, wiretest.Create("/a/e", "", 1)).Zxid
	res, snap := ask(t, "GET", e.admins[0]+"/commands/snapshot", "digest a:b", nil)
	if res.StatusCode != http.StatusOK || res.Header.Get("last_zxid") != fmt.Sprintf("0x%x", last) || res.Header.Get("snapshot_size") != fmt.Sprint(len(snap)) ||
		res.Header.Get("Content-Type") != "application/octet-stream" || len(snap) < 4_000_000 {
		t.Fatalf("snapshot: %d, %v, %d bytes", res.StatusCode, res.Header, len(snap))
	}
	if strings.Contains(snap, string(c.Resp.Password)) {
		t.Error("the snapshot has the password of a session")
	}
	if left, _ := filepath.Glob(filepath.Join(e.dirs[0], "admin-*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("after"), Version: -1})
	after := c.Must(wire.OpCreate, wiretest.Create("/b", "", 0)).Zxid
	follower := 0
	for i, addr := range e.clients {
		if strings.Contains(waitWord(t, addr, "srvr", "Mode: "), "Mode: follower") {
			follower = i
		}
	}
	for name, bad := range map[string]string{"nothing": "", "noise": "garbage", "cut off": snap[:len(snap)-1], "too much": snap + "x", "changed": snap[:50_000] + "!" + snap[50_001:]} {
		if res, _ := ask(t, "POST", e.admins[follower]+"/commands/restore", "digest a:b", []byte(bad)); res.StatusCode != http.StatusInternalServerError {
			t.Errorf("%s was put back: %d", name, res.StatusCode)
		}
	}
	c.Must(wire.OpExists, wiretest.Read("/b")) // and this session is still alive
	res, body := ask(t, "POST", e.admins[follower]+"/commands/restore", "digest a:b", []byte(snap))
	var said struct {
		Last int64 `json:"last_zxid"`
	}
	if err := json.Unmarshal([]byte(body), &said); err != nil || res.StatusCode != http.StatusOK || said.Last <= after {
		t.Fatalf("restore: %d %q, %v; the last zxid before was 0x%x", res.StatusCode, body, err, after)
	}
	c.Closed()
	check := func() {
		t.Helper()
		for i, addr := range e.clients {
			c := wiretest.Connect(t, addr, lives)
			c.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
			got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/a")))
			if b := c.Call(wire.OpExists, wiretest.Read("/b")); got != "before" || b.Err != wire.CodeNoNode || b.Zxid <= after {
				t.Errorf("server %d: /a is %q, /b: %v, zxid 0x%x", i+1, got, b.Err, b.Zxid)
			}
			if z := c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("before"), Version: -1}).Zxid; z <= said.Last {
				t.Errorf("server %d: zxid 0x%x after 0x%x", i+1, z, said.Last)
			}
		}
	}
	check()
	// The session was alive in the snapshot, so its client can continue it.
	back, err := wiretest.Dial(t, e.clients[2])
	if err == nil {
		err = back.Hello(wire.ConnectRequest{SessionID: c.Resp.SessionID, Password: c.Resp.Password, Timeout: lives})
	}
	if err != nil {
		t.Fatal(err)
	}
	back.Must(wire.OpExists, wiretest.Read("/a/e"))
	for i := range e.servers {
		e.stop(i)
	}
	for i := range e.servers {
		e.restart(i)
	}
	check()
	if n := value(t, e.clients[1], "restore_error_count") + value(t, e.clients[0], "restore_error_count"); n != 0 {
		t.Errorf("%v errors are remembered after a restart", n)
	}
}

// TestRestoreOutlastsAnElection: a snapshot that a follower sends to a cut-off leader goes to the next leader, and
// is restored once.
func TestRestoreOutlastsAnElection(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	var restores atomic.Int32
	e := startAdmin(t, 3, func(cfg *server.Config) {
		log := cfg.OnMessage
		cfg.OnMessage = func(line string) {
			log(line)
			if strings.HasPrefix(line, "restored a snapshot") {
				restores.Add(1)
			}
		}
	})
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/a", "before", 0))
	_, snap := ask(t, "GET", e.admins[0]+"/commands/snapshot", "digest a:b", nil)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("after"), Version: -1})
	leader := slices.IndexFunc(e.clients, func(addr string) bool {
		return strings.Contains(waitWord(t, addr, "srvr", "Mode: "), "Mode: leader")
	})
	follower, other := (leader+1)%3, (leader+2)%3
	// A server without a leader refuses the request, with status 200 as Apache's does. So the follower must know its
	// leader, and have accepted the request, before the cut.
	waitWord(t, e.clients[follower], "srvr", "Mode: follower")
	answer := restoreAfter(t, e.admins[follower], snap, func() {
		e.servers[leader].SetLinks([]server.Link{
			{Peer: uint64(follower + 1), Mute: true, Deaf: true},
			{Peer: uint64(other + 1), Mute: true, Deaf: true},
		})
	})
	if !strings.Contains(answer, "last_zxid") {
		t.Fatalf("restore: %s", answer)
	}
	for _, i := range []int{follower, other} {
		c := wiretest.Connect(t, e.clients[i], lives)
		if got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/a"))); got != "before" {
			t.Errorf("server %d: /a is %q", i+1, got)
		}
	}
	if n := restores.Load(); n != 2 {
		t.Errorf("two servers restored the snapshot %d times in all", n)
	}
}

// restoreAfter asks for a restore, calls accepted when the server waits for the snapshot, sends it, and returns the
// answer with its header.
func restoreAfter(t *testing.T, admin, snapshot string, accepted func()) string {
	t.Helper()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", strings.TrimPrefix(admin, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintf(conn, "POST /commands/restore HTTP/1.1\r\nHost: localhost\r\nAuthorization: digest a:b\r\n"+
		"Connection: close\r\nExpect: 100-continue\r\nContent-Length: %d\r\n\r\n", len(snapshot))
	in := bufio.NewReader(conn)
	if line, err := in.ReadString('\n'); !strings.Contains(line, " 100 ") {
		t.Fatalf("the server does not ask for the snapshot: %q, %v", line, err)
	}
	accepted()
	fmt.Fprint(conn, snapshot)
	answer, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return string(answer)
}

// TestSessionOfAnotherEnsemble: a session that comes with a snapshot belongs to no client, whatever
// password a client names.
func TestSessionOfAnotherEnsemble(t *testing.T) {
	t.Parallel()
	from, to := startAdmin(t, 1, asIs), startAdmin(t, 1, asIs)
	c := wiretest.Connect(t, from.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", 1))
	_, snap := ask(t, "GET", from.admins[0]+"/commands/snapshot", "digest a:b", nil)
	wiretest.Connect(t, to.clients[0], lives)
	if res, body := ask(t, "POST", to.admins[0]+"/commands/restore", "digest a:b", []byte(snap)); res.StatusCode != http.StatusOK {
		t.Fatalf("restore: %d %q", res.StatusCode, body)
	}
	wiretest.Connect(t, to.clients[0], lives).Must(wire.OpExists, wiretest.Read("/e"))
	for _, password := range [][]byte{nil, make([]byte, wire.PasswordLen), c.Resp.Password} {
		thief, err := wiretest.Dial(t, to.clients[0])
		if err == nil {
			err = thief.Hello(wire.ConnectRequest{SessionID: c.Resp.SessionID, Password: password, Timeout: lives})
		}
		if err != nil || thief.Resp.SessionID != 0 {
			t.Errorf("password %x: %+v, %v", password, thief.Resp, err)
		}
	}
}

// TestRestoreFromAhead: after restoring a snapshot of an ensemble with higher zxids, the zxids go on from there.
func TestRestoreFromAhead(t *testing.T) {
	t.Parallel()
	far := startAdmin(t, 1, asIs)
	for range 3 { // each start is a term
		far.stop(0)
		far.restart(0)
	}
	c := wiretest.Connect(t, far.clients[0], lives)
	ahead := c.Must(wire.OpCreate, wiretest.Create("/far", "", 0)).Zxid
	_, snap := ask(t, "GET", far.admins[0]+"/commands/snapshot", "digest a:b", nil)
	near := startAdmin(t, 1, asIs)
	wiretest.Connect(t, near.clients[0], lives)
	if res, body := ask(t, "POST", near.admins[0]+"/commands/restore", "digest a:b", []byte(snap)); res.StatusCode != http.StatusOK {
		t.Fatalf("restore: %d %q", res.StatusCode, body)
	}
	last := ahead
	for i := range 3 {
		c := wiretest.Connect(t, near.clients[0], lives)
		if z := c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/near%d", i), "", 0)).Zxid; z <= last {
			t.Errorf("zxid 0x%x after 0x%x", z, last)
		} else {
			last = z
		}
		near.stop(0)
		near.restart(0)
	}
}
