package clustertest_test

import (
	"crypto/tls"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestEnsembleGoesOnWithoutAServer cuts off, pauses and kills servers one after the other. Clients write
// all the while, and the sessions of those that are disconnected go on.
func TestEnsembleGoesOnWithoutAServer(t *testing.T) {
	zk := clustertest.New(t, clustertest.Size(3), clustertest.Super("root", "pw"))
	conn := zk.Connect()
	writes := 0
	write := func() {
		t.Helper()
		writes++
		clustertest.Until(t, "a write", func() bool {
			_, err := conn.Create(t.Context(), "/n-", nil, ops.CreateOptions{Sequential: true})
			return err == nil
		})
	}
	session := conn.SessionID()
	zk.Pause("1")
	conn.Cut() // a client of the paused server would wait for two thirds of its session timeout
	write()
	zk.Heal()
	if clustertest.Engine() == "embedded" {
		zk.Disconnect(session)
		write()
		zk.Isolate("leader")
		write()
		zk.Heal()
	}
	zk.Kill("leader")
	write()
	zk.Start("all")
	if got := len(clustertest.Children(t, conn, "/")); got < writes {
		t.Errorf("%d znodes after %d writes", got, writes)
	}
	if conn.SessionID() != session {
		t.Error("the session has not gone on")
	}
	if clustertest.Engine() == "embedded" {
		short := zk.Connect(time.Second)
		zk.Expire(short.SessionID())
		<-short.Lost()
	}
}

// TestClientsSpeakTLS connects with the certificates of an ensemble, also after a server was killed.
func TestClientsSpeakTLS(t *testing.T) {
	testkind.Embedded(t, "only embedded servers are given certificates")
	zk := clustertest.New(t, clustertest.TLS())
	servers, config := zk.TLS()
	ask := func() {
		t.Helper()
		conn, err := tls.Dial("tcp", servers, config)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write([]byte("srvr")); err != nil {
			t.Fatal(err)
		}
		if text, err := io.ReadAll(conn); err != nil || !strings.Contains(string(text), "Mode: standalone") {
			t.Errorf("%q, %v", text, err)
		}
	}
	ask()
	zk.Kill("1")
	zk.Start("1")
	ask()
}
