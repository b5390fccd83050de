package ops_test

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func TestSessionExpiresAfterEnsembleLosesData(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 1), 5*time.Second)
	defer rollback.RecordOldLeases([]string{c.Server()}, 0) // later tests may use this address

	began := time.Now()
	ops.ReconnectWithZxid(c, 1<<60)
	testwait.Until(t, "the session ends", func() bool { return c.Err() != nil })

	err := c.Err()
	assert.ErrorIs(t, err, session.ErrDataLost, "session error after the data loss")
	assert.ErrorIs(t, err, ops.ErrSessionExpired, "session error after the data loss")
	if got, want := time.Since(began), c.SessionTimeout(); got < want {
		t.Errorf("the session ended after %v, want at least %v", got, want)
	}
}

func TestOneLaggingServerDoesNotExpireSession(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := clustertest.Start(t, 1)
	var down atomic.Bool
	other := startGate(t, server, func(net.Conn, net.Conn) bool { return !down.Load() })

	var reported messages
	c, err := ops.Dial(t.Context(), ops.Config{
		Servers: []string{server, other}, SessionTimeout: 4 * time.Second, ConnectTimeout: testwait.Timeout,
		NoServer: func(why error) {
			if why != nil && strings.Contains(why.Error(), other+": it closed") {
				reported.add(why.Error())
			}
		},
	})
	require.NoError(t, err, "Dial")
	defer c.Close()

	down.Store(true)
	ops.ReconnectWithZxid(c, 1<<60)

	// Wait for more than two session timeouts, to check that the client does not give up on its session. The client
	// logs a connection error at most every five seconds, so waiting for three errors takes long enough.
	testwait.Until(t, "three reports name each server's cause", func() bool { return reported.count(server+": it lacks") >= 3 || c.Err() != nil })
	if err := c.Err(); err != nil {
		t.Errorf("Err() = %v, want the session to keep waiting", err)
	}
}

func TestClientDistinguishesServerDataLossFromOrdinaryDeletion(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	for _, path := range []string{"/lost", "/deleted/parent/gate"} {
		if _, err := c.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}); err != nil {
			t.Fatalf("Create(%s): %v", path, err)
		}
	}

	seen := c.Seen()
	if err := errors.Join(c.Delete(t.Context(), "/deleted/parent/gate", ops.Any), c.Delete(t.Context(), "/deleted/parent", ops.Any)); err != nil {
		t.Fatalf("Delete: %v", err)
	}

	for path, want := range map[string]bool{"/deleted/parent/gate": false, "/deleted": false, "/lost/parent/gate": true, "/lost": true} {
		got, err := c.RolledBack(t.Context(), path, seen)
		assert.NoError(t, err, "RolledBack(%s)", path)
		assert.Equal(t, want, got, "RolledBack(%s)", path)
	}
}

func TestDetectedDataLossEndsSessionAndDelaysLocks(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := clustertest.Start(t, 1)
	gate := startGate(t, server, func(net.Conn, net.Conn) bool { return true })
	c := testzk.Dial(t, gate, 5*time.Second)
	defer rollback.RecordOldLeases([]string{gate}, 0)

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	ops.ReconnectWithZxid(c, 1<<60)
	testwait.Until(t, "the loss is detected", func() bool { return rollback.AwaitOldLeases(cancelled, gate) != nil })

	ops.ReconnectWithZxid(c, 0) // the servers would now accept the session
	testwait.Until(t, "the session ends", func() bool { return c.Err() != nil })
	assert.ErrorIs(t, c.Err(), ops.ErrDataLost, "session error")

	_, err := recipes.Acquire(t.Context(), testzk.Dial(t, gate), "/lock", recipes.LockOptions{Wait: time.Second})
	assert.ErrorIs(t, err, recipes.ErrWaitTimeout, "Acquire while a lease with a longer timeout may still be valid")
	_, err = recipes.Acquire(t.Context(), testzk.Dial(t, gate), "/lock", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire with Try")
	assert.NoError(t, rollback.AwaitOldLeases(cancelled, server), "wait for servers that have lost nothing")
}

// Until the first transaction of an epoch, the leader reports a higher zxid than its follower.
func TestElectionWithLocalSessionsIsNotADataLoss(t *testing.T) {
	testkind.ApacheJars(t, "the embedded servers have no local sessions")
	t.Parallel()

	servers := must.Get(apachetest.New(t.TempDir(), os.Getenv("ZOOCTL_TEST_DIST"), 2))(t)
	for _, s := range servers {
		s.Config = append(s.Config, "localSessionsEnabled=true")
		t.Cleanup(s.Kill)
		require.NoError(t, s.Start())
	}

	leader, follower := servers[0], servers[1]
	if strings.Contains(must.Get(follower.WaitReady(t.Context()))(t), "leader") {
		leader, follower = follower, leader
	}

	onLeader := testzk.Dial(t, leader.Address)
	require.NoError(t, onLeader.Sync(t.Context(), "/"))
	epochStart := onLeader.Seen()

	for _, readOnly := range []bool{true, false} {
		c := must.Get(ops.Dial(t.Context(), ops.Config{Servers: []string{follower.Address}, ReadOnly: readOnly, ConnectTimeout: testwait.Timeout}))(t)
		defer c.Close()
		require.NoError(t, c.Sync(t.Context(), "/"))
		require.Less(t, c.Seen(), epochStart, "the follower's zxid")

		assert.False(t, must.Get(c.RolledBack(t.Context(), "", epochStart))(t), "RolledBack after an election (read-only: %v)", readOnly)
		assert.True(t, must.Get(c.RolledBack(t.Context(), "", epochStart+100))(t), "RolledBack for a missing transaction (read-only: %v)", readOnly)
	}
}
