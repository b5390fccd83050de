//go:build unix

package examples_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

// startDefaultServers starts three Apache servers with the settings of zoo_sample.cfg, which allow only the admin
// command srvr.
func startDefaultServers(t *testing.T) (servers []*apachetest.Server, addresses []string) {
	t.Helper()
	jars := os.Getenv("ZOOCTL_TEST_DIST")
	if jars == "" {
		t.Skip("needs the jars of ZOOCTL_TEST_DIST")
	}

	servers, err := apachetest.New(t.TempDir(), jars, 3)
	require.NoError(t, err)
	for _, s := range servers {
		s.Config = append(s.Config, "initLimit=10", "syncLimit=5") // later settings override earlier ones
		t.Cleanup(s.Kill)
		require.NoError(t, s.Start())
		addresses = append(addresses, s.Address)
	}
	return servers, addresses
}

// writer is a client that keeps creating znodes with one session.
type writer struct {
	t    *testing.T
	root string
	stop func()

	acknowledged []string // the names of the children of root
}

func startWriter(t *testing.T, root string, addresses []string) *writer {
	t.Helper()
	conn, err := ops.Dial(t.Context(), ops.Config{Servers: addresses, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout})
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	must.Get(conn.Create(t.Context(), root+"/session", nil, ops.CreateOptions{Ephemeral: true, Parents: true}))(t)

	w := &writer{t: t, root: root}
	writing, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; await.Sleep(writing, 50*time.Millisecond); i++ {
			name := fmt.Sprint("write-", i)
			if _, err := conn.Create(writing, root+"/"+name, nil, ops.CreateOptions{}); err == nil {
				w.acknowledged = append(w.acknowledged, name)
			}
		}
	})

	// An ephemeral znode outlasts its client for a while, so only a request proves that the session is still in use.
	w.stop = func() {
		cancel()
		running.Wait()
		assert.NoError(t, conn.Sync(t.Context(), root), "the last request of the writer %s", root)
	}
	t.Cleanup(running.Wait)
	return w
}

// stopAndCheck checks that the writer still has its session, and that each server has all acknowledged writes.
func (w *writer) stopAndCheck(ws *workspace, addresses []string) {
	w.t.Helper()
	w.stop()
	assert.NotEmpty(w.t, w.acknowledged, "acknowledged writes")
	w.t.Logf("%d writes were acknowledged below %s", len(w.acknowledged), w.root)

	for _, address := range addresses {
		names := strings.Fields(must.Get(ws.run("zooctl", "-z", address, "ls", "--sync", w.root))(w.t))
		for _, name := range append(w.acknowledged, "session") {
			if !slices.Contains(names, name) {
				w.t.Errorf("%s lacks %s/%s", address, w.root, name)
			}
		}
	}
}

func TestRollingRestartOfApacheKeepsSessionAndAcknowledgedWrites(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it tests Apache's default zoo.cfg")
	servers, addresses := startDefaultServers(t)
	ws := newWorkspaceOn(t, func(*testing.T, string) string { return strings.Join(addresses, ",") })
	must.Get(ws.run("zooctl", "health", "-w", testwait.Timeout.String()))(t)

	w := startWriter(t, "/writer", addresses)
	roles := restartAll(t, ws, servers)

	assert.Equal(t, []string{"follower", "follower", "leader"}, roles, "roles of the restarted servers")
	w.stopAndCheck(ws, addresses)
}

// restartAll runs the example script restart-zookeeper.sh, which decides when to restart each server. restartAll
// performs those restarts, and returns the role (leader or follower) that each server had just before its restart.
func restartAll(t *testing.T, ws *workspace, servers []*apachetest.Server) (roles []string) {
	t.Helper()
	script := ws.command("restart-zookeeper.sh", `echo "restart $server"; read -r`)
	script.Stderr = t.Output()
	done, err1 := script.StdinPipe()
	requests, err2 := script.StdoutPipe()
	require.NoError(t, cmp.Or(err1, err2, script.Start()))

	for lines := bufio.NewScanner(requests); lines.Scan(); {
		i := slices.IndexFunc(servers, func(s *apachetest.Server) bool { return lines.Text() == "restart "+s.Address })
		if i < 0 {
			continue
		}

		srvr, err := servers[i].WaitReady(t.Context())
		_, mode, _ := strings.Cut(srvr, "Mode: ")
		role, _, _ := strings.Cut(mode, "\n")
		roles = append(roles, role)

		servers[i].Kill()
		if err = cmp.Or(err, servers[i].Start()); err == nil {
			_, err = fmt.Fprintln(done)
		}
		require.NoError(t, err)
	}

	require.NoError(t, script.Wait())
	return roles
}
