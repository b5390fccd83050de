package clustertest_test

import (
	"context"
	"crypto/tls"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestEnsembleSurvivesSingleServerFaults pauses, isolates and kills one server at a time. After each fault, the client
// must still be able to write with its original session.
func TestEnsembleSurvivesSingleServerFaults(t *testing.T) {
	zk := clustertest.New(t, clustertest.Size(3), func(s *localcluster.Spec) { s.Super = "root:pw" })
	conn := zk.Connect()

	writes := 0
	write := func() {
		t.Helper()
		writes++
		testwait.Until(t, "a write succeeds", func() bool {
			_, err := conn.Create(t.Context(), "/n-", nil, ops.CreateOptions{Sequential: true})
			return err == nil
		})
	}
	session := conn.SessionID()

	// Test zk.Disconnect before the other faults, because it needs a connected client. Once a server has been paused
	// and resumed, an election or a delayed connect request can disconnect the client at any time.
	if clustertest.Engine() == "embedded" {
		zk.Disconnect(session)
		write()
	}

	zk.Pause("1")
	conn.Cut() // a client of the paused server would wait for two thirds of its session timeout
	write()
	zk.Heal()

	if clustertest.Engine() == "embedded" {
		zk.Isolate("leader")
		write()
		zk.Heal()
	}

	zk.Kill("leader")
	write()
	zk.Start("all")

	assert.GreaterOrEqual(t, len(clustertest.Children(t, conn, "/")), writes, "znodes after the writes")
	assert.Equal(t, session, conn.SessionID(), "session after the faults")

	if clustertest.Engine() == "embedded" {
		expired := zk.Connect(20 * time.Second)
		zk.Expire(expired.SessionID())
		<-expired.Lost()
	}
}

// A single server shows that Resume reaches the paused process, because no other server can answer.
func TestResumeContinuesPausedServer(t *testing.T) {
	t.Parallel()
	zk := clustertest.New(t, clustertest.Size(1))
	conn := zk.Connect()

	zk.Pause("1")
	paused, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, _, err := conn.Exists(paused, "/")
	require.Error(t, err, "Exists while the server is paused")

	zk.Resume("1")
	_, err = conn.Create(t.Context(), "/resumed", nil, ops.CreateOptions{})
	require.NoError(t, err, "Create after Resume")
}

// TestEnsembleAcceptsTLSClients connects with the ensemble's generated certificates, before and after a restart.
func TestEnsembleAcceptsTLSClients(t *testing.T) {
	testkind.Embedded(t, "only embedded servers are given certificates")
	zk := clustertest.New(t, clustertest.TLS())
	servers, config := zk.TLS()

	ask := func() {
		t.Helper()
		conn, err := tls.Dial("tcp", servers, config)
		require.NoError(t, err)
		defer conn.Close()
		must.Get(conn.Write([]byte("srvr")))(t)
		assert.Contains(t, string(must.Get(io.ReadAll(conn))(t)), "Mode: standalone", "reply to srvr")
	}

	ask()

	zk.Kill("1")
	zk.Start("1")
	ask()
}
