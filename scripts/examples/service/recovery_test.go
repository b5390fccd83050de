package main

import (
	"context"
	"errors"
	"fmt"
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
	"github.com/zooctl/zooctl/internal/testutil/testkeeper"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/queue"
)

// shortTimeout is the session timeout of a test that waits for it to pass. Such a test must also pass if the session
// expires early.
const shortTimeout = 6 * time.Second

// instance is the service, with watchers that record what they know instead of logging it.
type instance struct {
	peers, config atomic.Value // strings; unset until the first call
	messages      sync.Map     // a set
	conn          atomic.Pointer[ops.Conn]
}

func startInstance(t *testing.T, cfg ops.Config) *instance {
	i := &instance{}
	cfg.OnMessage = func(line string) {
		t.Log(line)
		i.messages.Store(line, true)
	}

	s := service{"web1:80"}
	start(t, func(ctx context.Context) error {
		return ops.Supervise(ctx, cfg, s.lead, s.register, consume, i.discover, i.watchConfig)
	})
	return i
}

func (i *instance) discover(ctx context.Context, conn *ops.Conn) error {
	return group.Watch(ctx, conn, "/services/billing", func(members []group.Entry) {
		var ids []string
		for _, m := range members {
			ids = append(ids, m.ID)
		}
		i.peers.Store(strings.Join(ids, " "))
	})
}

func (i *instance) watchConfig(ctx context.Context, conn *ops.Conn) error {
	i.conn.Store(conn)
	return watch.Value(ctx, conn, "/config/billing", func(data []byte, _ bool) { i.config.Store(string(data)) })
}

func (i *instance) await(t *testing.T, peers, config string) {
	t.Helper()
	testwait.Until(t, fmt.Sprintf("the service knows the peers %q and the configuration %q", peers, config), func() bool {
		return i.peers.Load() == peers && i.config.Load() == config
	})
}

// put creates a znode with its parents, or sets its value.
func put(t *testing.T, conn *ops.Conn, path, value string) {
	t.Helper()
	_, err := conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Parents: true})
	if errors.Is(err, ops.ErrNodeExists) {
		_, err = conn.Set(t.Context(), path, []byte(value), ops.Any)
	}
	require.NoError(t, err, "write %s", path)
}

func awaitBooking(t *testing.T, conn *ops.Conn) {
	t.Helper()
	push(t, conn, "order")
	testwait.Until(t, "the service books the order", func() bool {
		return len(clustertest.Children(t, conn, "/queues/orders/entries")) == 0
	})
}

func TestServiceStartsDuringAnOutage(t *testing.T) {
	testkind.SlowOnApache(t)
	t.Parallel()
	ensemble := clustertest.New(t)
	ensemble.Kill()

	var isWaiting atomic.Bool
	cfg := configOf(ensemble)
	cfg.Starting = func(error) { isWaiting.Store(true) }
	i := startInstance(t, cfg)
	testwait.Until(t, "the service waits for a server", isWaiting.Load)
	assert.Nil(t, i.peers.Load(), "peers during the outage")
	assert.Nil(t, i.config.Load(), "configuration during the outage")

	ensemble.Start()
	i.await(t, "web1:80", "")
}

// A session survives an outage of all servers. Its claim must not, because the task has given up releasing it.
func TestClaimDoesNotOutliveALongOutage(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	ensemble := clustertest.New(t)
	push(t, ensemble.Connect(), "order")

	var claims, failedReleases atomic.Int32
	outage, beginOutage := context.WithCancel(t.Context())
	defer beginOutage()
	consumeOnce := func(ctx context.Context, conn *ops.Conn) error {
		q, err := queue.Open(conn, queue.Place{Path: "/queues/orders"})
		if err != nil {
			return err
		}
		consumer := q.NewConsumer()
		defer consumer.Close()

		item, err := consumer.Next(ctx, false)
		if err != nil {
			return err
		}
		if claims.Add(1) > 1 {
			return item.Done(ctx)
		}

		<-outage.Done()
		err = item.Release(ctx)
		failedReleases.Add(1)
		return err
	}

	cfg := configOf(ensemble)
	cfg.SessionTimeout = shortTimeout
	start(t, func(ctx context.Context) error { return ops.Supervise(ctx, cfg, consumeOnce) })
	testwait.Until(t, "the item is claimed", func() bool { return claims.Load() == 1 })

	ensemble.Kill()
	beginOutage()
	testwait.Until(t, "the task gives up the release", func() bool { return failedReleases.Load() == 1 })

	ensemble.Start()
	testwait.Until(t, "the item is claimed again", func() bool { return claims.Load() > 1 })
}

// The session is in the backup. Depending on the server's zxid, the session either resumes or has to be replaced.
func TestServiceFollowsARestoreFromABackup(t *testing.T) {
	testkind.Unix(t, "it copies the open files of a paused server")
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	cluster, servers := clustertest.Cluster(t, 1)
	conn := testzk.Dial(t, servers)
	put(t, conn, "/config/billing", "old")

	i := startInstance(t, ops.Config{Servers: []string{servers}, SessionTimeout: shortTimeout})
	i.await(t, "web1:80", "old")

	data := filepath.Join(must.Get(cluster.Status(t.Context()))(t).Dir, "nodes", "1", "data")
	backup := t.TempDir()
	must.Get(cluster.Pause(t.Context(), []string{"all"}))(t)
	require.NoError(t, os.CopyFS(backup, os.DirFS(data)), "back up the data directory")
	must.Get(cluster.Resume(t.Context(), []string{"all"}))(t)

	put(t, conn, "/config/billing", "lost")
	put(t, conn, "/services/billing/lost:80", "")
	i.await(t, "lost:80 web1:80", "lost")

	must.Get(cluster.Kill(t.Context(), []string{"all"}))(t)
	require.NoError(t, os.RemoveAll(data), "delete the data directory")
	require.NoError(t, os.CopyFS(data, os.DirFS(backup)), "restore the data directory")
	must.Get(cluster.Start(t.Context(), []string{"all"}))(t)

	i.await(t, "web1:80", "old")
	awaitBooking(t, testzk.Dial(t, servers))
}

func digestACL(passwords ...string) (acl []ops.ACL) {
	for _, password := range passwords {
		acl = append(acl, ops.ACL{Perms: ops.PermAll, Scheme: "digest", ID: ops.DigestID("app", password)})
	}
	return acl
}

// protect creates the znodes that the service watches, and returns a function that sets the passwords that they admit.
func protect(t *testing.T, ensemble *clustertest.Ensemble) (admin *ops.Conn, admit func(passwords ...string)) {
	cfg := configOf(ensemble)
	cfg.Auth = []ops.Auth{{Scheme: "digest", Data: []byte("app:admin")}}
	admin = must.Get(ops.Dial(t.Context(), cfg))(t)
	t.Cleanup(func() { admin.Close() })

	put(t, admin, "/config/billing", "first")
	put(t, admin, "/services/billing", "")
	return admin, func(passwords ...string) {
		paths := []string{"/config/billing", "/services/billing"}
		for _, id := range clustertest.Children(t, admin, "/services/billing") {
			paths = append(paths, "/services/billing/"+id)
		}
		for _, path := range paths {
			must.Get(admin.SetACL(t.Context(), path, digestACL(append(passwords, "admin")...), ops.Any))(t)
		}
	}
}

func TestServiceReportsAWrongDigestPasswordUntilTheACLsAdmitIt(t *testing.T) {
	t.Parallel()
	ensemble := clustertest.New(t)
	_, admit := protect(t, ensemble)
	admit("other")

	cfg := configOf(ensemble)
	cfg.Auth = []ops.Auth{{Scheme: "digest", Data: []byte("app:mine")}}
	i := startInstance(t, cfg)
	for _, request := range []string{"watch /services/billing", "get /config/billing"} {
		testwait.Until(t, request+" is denied", func() bool {
			_, isReported := i.messages.Load("restarting a task: " + request + ": not authorized")
			return isReported
		})
	}
	assert.Nil(t, i.peers.Load(), "peers of an unreadable group")
	assert.Nil(t, i.config.Load(), "unreadable configuration")

	admit("mine")
	i.await(t, "web1:80", "first")
}

func TestServiceFollowsARotatedPassword(t *testing.T) {
	t.Parallel()
	ensemble := clustertest.New(t)
	admin, admit := protect(t, ensemble)
	admit("old")

	login := ops.Auth{Scheme: "digest", Data: []byte("app:old"), File: filepath.Join(t.TempDir(), "password")}
	require.NoError(t, os.WriteFile(login.File, login.Data, 0o600))
	cfg := configOf(ensemble)
	cfg.Auth = []ops.Auth{login}
	i := startInstance(t, cfg)
	i.await(t, "web1:80", "first")
	conn := i.conn.Load()

	admit("old", "new")
	require.NoError(t, os.WriteFile(login.File, []byte("app:new"), 0o600))
	admit("new")

	// The servers withhold events from the old password. This denied read spares the test a minute's wait for the
	// session's periodic check.
	_, _, err := conn.Get(t.Context(), "/config/billing")
	require.NoError(t, err, "read with the rotated password")

	put(t, admin, "/config/billing", "second")
	put(t, admin, "/services/billing/web2:80", "")
	i.await(t, "web1:80 web2:80", "second")
	assert.Same(t, conn, i.conn.Load(), "session after the rotation")
}

// A session on Keeper ends with its connection, but its znodes stay until its timeout.
func TestServiceRecoversFromALostConnectionToKeeper(t *testing.T) {
	testkind.Keeper(t)
	t.Parallel()
	keeper := testkeeper.Start(t)
	conn, proxy := testzk.Dial(t, keeper.Addr), wiretest.NewProxy(t, keeper.Addr)
	i := startInstance(t, ops.Config{Servers: []string{proxy.Addr}, SessionTimeout: shortTimeout})
	i.await(t, "web1:80", "")
	awaitBooking(t, conn)

	lost := i.conn.Load().SessionID()
	proxy.Sever()
	put(t, conn, "/config/billing", "new")
	put(t, conn, "/services/billing/web2:80", "")

	for _, path := range []string{"/services/billing", "/leaders/billing"} {
		testwait.Until(t, "a new session takes over in "+path, func() bool {
			owner := ownerOfFirstChild(t, conn, path)
			return owner != 0 && owner != lost
		})
	}
	i.await(t, "web1:80 web2:80", "new")
	awaitBooking(t, conn)
}
