package server_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// TestRestoringSnapshotReplacesDataOnEveryServer checks that restoring a snapshot through a follower durably replaces
// the data on every server, and that zxids keep increasing.
func TestRestoringSnapshotReplacesDataOnEveryServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startAdmin(t, 3, defaultConfig)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "before", 0))
	for i := range 40 {
		c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/a/%d", i), strings.Repeat("x", 100_000), 0))
	}
	last := c.Must(wire.OpCreate, wiretest.Create("/a/e", "", 1)).Zxid

	res, snap := httpRequest(t, "GET", e.admins[0]+"/commands/snapshot", "digest a:b", nil)
	require.Equal(t, http.StatusOK, res.StatusCode, "snapshot response: StatusCode")
	require.Equal(t, fmt.Sprintf("0x%x", last), res.Header.Get("last_zxid"), "snapshot response")
	require.Equal(t, fmt.Sprint(len(snap)), res.Header.Get("snapshot_size"), "snapshot response")
	require.Equal(t, "application/octet-stream", res.Header.Get("Content-Type"), "snapshot response")
	require.GreaterOrEqual(t, len(snap), 4_000_000, "snapshot response")
	if strings.Contains(snap, string(c.Resp.Password)) {
		t.Error("the snapshot contains a session password")
	}
	left, _ := filepath.Glob(filepath.Join(e.dirs[0], "admin-*"))
	assert.Empty(t, left, "leftover temporary files")

	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("after"), Version: -1})
	after := c.Must(wire.OpCreate, wiretest.Create("/b", "", 0)).Zxid
	follower := 0
	for i, addr := range e.clients {
		if strings.Contains(waitForResponse(t, addr, "srvr", "Mode: "), "Mode: follower") {
			follower = i
		}
	}

	for name, bad := range map[string]string{"empty": "", "garbage": "garbage", "truncated": snap[:len(snap)-1], "trailing data": snap + "x", "corrupt": snap[:50_000] + "!" + snap[50_001:]} {
		res, _ := httpRequest(t, "POST", e.admins[follower]+"/commands/restore", "digest a:b", []byte(bad))
		assert.Equal(t, http.StatusInternalServerError, res.StatusCode, "status after restoring an invalid snapshot (%s)", name)
	}
	c.Must(wire.OpExists, wiretest.Read("/b")) // the failed restores changed neither the data nor the session

	res, body := httpRequest(t, "POST", e.admins[follower]+"/commands/restore", "digest a:b", []byte(snap))
	var restored struct {
		Last int64 `json:"last_zxid"`
	}
	require.NoError(t, json.Unmarshal([]byte(body), &restored), "restore response %q", body)
	require.Equal(t, http.StatusOK, res.StatusCode, "restore response %q: StatusCode", body)
	require.Greater(t, restored.Last, after, "restore response %q: Last", body)
	c.Closed()

	check := func() {
		t.Helper()
		for i, addr := range e.clients {
			c := wiretest.Connect(t, addr, sessionMillis)
			c.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
			got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/a")))
			b := c.Call(wire.OpExists, wiretest.Read("/b"))
			assert.Equal(t, "before", got, "server %d after the restore", i+1)
			assert.Equal(t, wire.CodeNoNode, b.Err, "server %d after the restore: Err", i+1)
			assert.Greater(t, b.Zxid, after, "server %d after the restore: Zxid", i+1)
			z := c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("before"), Version: -1}).Zxid
			assert.Greater(t, z, restored.Last, "zxid of a write on server %d after the restore", i+1)
		}
	}
	check()

	// The restored snapshot contains the client's session, so the client can resume that session.
	back, err := wiretest.Dial(t, e.clients[2])
	if err == nil {
		err = back.Hello(wire.ConnectRequest{SessionID: c.Resp.SessionID, Password: c.Resp.Password, Timeout: sessionMillis})
	}
	require.NoError(t, err)
	back.Must(wire.OpExists, wiretest.Read("/a/e"))

	for i := range e.servers {
		e.stop(i)
	}
	for i := range e.servers {
		e.restart(i)
	}
	check()
	n := mntrValue(t, e.clients[1], "restore_error_count") + mntrValue(t, e.clients[0], "restore_error_count")
	assert.Zero(t, n, "restore_error_count after a restart")
}

// TestRestoringSnapshotSucceedsDespiteLeaderChange isolates the leader while a follower handles a restore. The follower
// must send the snapshot to the new leader, and each server must apply it only once.
func TestRestoringSnapshotSucceedsDespiteLeaderChange(t *testing.T) {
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

	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "before", 0))
	_, snap := httpRequest(t, "GET", e.admins[0]+"/commands/snapshot", "digest a:b", nil)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("after"), Version: -1})

	leader := e.leader()
	follower, other := (leader+1)%3, (leader+2)%3
	// A server without a leader rejects the request, so isolate the leader only after the follower has accepted the
	// request.
	waitForResponse(t, e.clients[follower], "srvr", "Mode: follower")
	answer := restoreAfter(t, e.admins[follower], snap, func() {
		e.servers[leader].SetLinks([]server.Link{
			{Peer: uint64(follower + 1), Mute: true, Deaf: true},
			{Peer: uint64(other + 1), Mute: true, Deaf: true},
		})
	})

	require.Contains(t, answer, "last_zxid", "restore response")
	for _, i := range []int{follower, other} {
		c := wiretest.Connect(t, e.clients[i], sessionMillis)
		got, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/a")))
		assert.Equal(t, "before", got, "data on server %d after the restore", i+1)
	}
	assert.Equal(t, int32(2), restores.Load(), "total number of restores on the two connected servers")
}

// restoreAfter sends a request to restore a snapshot and returns the raw HTTP response. It runs the callback "accepted"
// after the server replies "100 Continue" and before the snapshot is uploaded.
func restoreAfter(t *testing.T, admin, snapshot string, accepted func()) string {
	t.Helper()
	conn := must.Get((&net.Dialer{}).DialContext(t.Context(), "tcp", strings.TrimPrefix(admin, "http://")))(t)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(testwait.Timeout)))

	fmt.Fprintf(conn, "POST /commands/restore HTTP/1.1\r\nHost: localhost\r\nAuthorization: digest a:b\r\n"+
		"Connection: close\r\nExpect: 100-continue\r\nContent-Length: %d\r\n\r\n", len(snapshot))
	in := bufio.NewReader(conn)
	line, err := in.ReadString('\n')
	require.Contains(t, line, " 100 ", "first response line (read error: %v)", err)

	accepted()
	fmt.Fprint(conn, snapshot)
	answer := must.Get(io.ReadAll(in))(t)
	return string(answer)
}

// Downloaded snapshots omit session passwords. An ensemble that restores another ensemble's snapshot must therefore
// reject every attempt to resume a session from the snapshot.
func TestRestoredSessionFromAnotherEnsembleCannotBeResumed(t *testing.T) {
	t.Parallel()
	from, to := startAdmin(t, 1, defaultConfig), startAdmin(t, 1, defaultConfig)
	c := wiretest.Connect(t, from.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/e", "", 1))
	_, snap := httpRequest(t, "GET", from.admins[0]+"/commands/snapshot", "digest a:b", nil)

	wiretest.Connect(t, to.clients[0], sessionMillis)
	res, body := httpRequest(t, "POST", to.admins[0]+"/commands/restore", "digest a:b", []byte(snap))
	require.Equal(t, http.StatusOK, res.StatusCode, "status of the restore response %q", body)
	wiretest.Connect(t, to.clients[0], sessionMillis).Must(wire.OpExists, wiretest.Read("/e"))

	for _, password := range [][]byte{nil, make([]byte, wire.PasswordLen), c.Resp.Password} {
		resumed, err := wiretest.Dial(t, to.clients[0])
		if err == nil {
			err = resumed.Hello(wire.ConnectRequest{SessionID: c.Resp.SessionID, Password: password, Timeout: sessionMillis})
		}
		require.NoError(t, err, "resume the restored session with the password %x", password)
		assert.Zero(t, resumed.Resp.SessionID, "resume the restored session with the password %x", password)
	}
}

func TestWritesAfterRestoreGetHigherZxidsThanTheSnapshot(t *testing.T) {
	t.Parallel()
	source := startAdmin(t, 1, defaultConfig)
	for range 3 { // each restart begins a new term, which raises the zxid
		source.stop(0)
		source.restart(0)
	}

	c := wiretest.Connect(t, source.clients[0], sessionMillis)
	ahead := c.Must(wire.OpCreate, wiretest.Create("/far", "", 0)).Zxid
	_, snap := httpRequest(t, "GET", source.admins[0]+"/commands/snapshot", "digest a:b", nil)

	target := startAdmin(t, 1, defaultConfig)
	wiretest.Connect(t, target.clients[0], sessionMillis)
	res, body := httpRequest(t, "POST", target.admins[0]+"/commands/restore", "digest a:b", []byte(snap))
	require.Equal(t, http.StatusOK, res.StatusCode, "status of the restore response %q", body)

	last := ahead
	for i := range 3 {
		c := wiretest.Connect(t, target.clients[0], sessionMillis)
		if z := c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/near%d", i), "", 0)).Zxid; z <= last {
			t.Errorf("zxid after the restore = 0x%x, want more than 0x%x", z, last)
		} else {
			last = z
		}
		target.stop(0)
		target.restart(0)
	}
}
