//go:build unix

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// serverGroup runs up to four servers from minimal configuration files.
type serverGroup struct {
	t       *testing.T
	dir     string
	ports   []int // server N uses ports[N] for clients, and ports[5+N] and ports[10+N] for its peers
	running map[int]*runningServer
	extra   string // lines to append to each configuration file
}

type runningServer struct {
	stop  context.CancelFunc
	ended chan struct{}
	err   error
}

func newServerGroup(t *testing.T) *serverGroup {
	testkind.Embedded(t, "it tests the embedded server")
	t.Parallel()
	f := &serverGroup{t: t, dir: t.TempDir(), ports: cmdtest.FreePorts(t, 15), running: map[int]*runningServer{}}
	cmdtest.WriteFile(t, f.file("secret", 0), strings.Repeat("s", 16))
	t.Cleanup(func() { f.stop(1, 2, 3, 4) })
	return f
}

func (g *serverGroup) file(kind string, id int) string {
	return filepath.Join(g.dir, fmt.Sprint(kind, id))
}
func (g *serverGroup) address(id int) string { return fmt.Sprint("127.0.0.1:", g.ports[id]) }

// start launches one server for each of the given ids. Each server's configuration file has a "server.N" line for every
// ID in the members slice.
func (g *serverGroup) start(members []int, ids ...int) {
	for _, id := range ids {
		text := fmt.Sprintf("initLimit=10\nsyncLimit=5\nadmin.enableServer=false\ndataDir=%s\nclientPort=%d\nzooctl.secretFile=%s\n", g.file("data", id), g.ports[id], g.file("secret", 0))
		for _, m := range members {
			text += fmt.Sprintf("server.%d=127.0.0.1:%d:%d\n", m, g.ports[5+m], g.ports[10+m])
		}
		cmdtest.WriteFile(g.t, g.file("cfg", id), text+g.extra)

		log, err := os.Create(g.file("log", id))
		require.NoError(g.t, err)
		ctx, stop := context.WithCancel(context.Background())
		s := &runningServer{stop: stop, ended: make(chan struct{})}
		g.running[id] = s
		go func() {
			defer close(s.ended)
			defer log.Close()
			s.err = localcluster.Serve(ctx, localcluster.ServeOptions{Config: g.file("cfg", id), ID: id, Log: log})
		}()
	}
}

func (g *serverGroup) stop(ids ...int) {
	for _, id := range ids {
		if s := g.running[id]; s != nil {
			s.stop()
			<-s.ended
			delete(g.running, id)
			if g.t.Failed() {
				g.t.Logf("server %d: %v\n%s", id, s.err, g.awaitLog(id, ""))
			}
		}
	}
}

// awaitDataError waits for a server to exit because its data is unusable, and returns the error message.
func (g *serverGroup) awaitDataError(id int) string {
	g.t.Helper()
	<-g.running[id].ended
	err := g.running[id].err
	require.ErrorIs(g.t, err, localcluster.ErrData, "exit of server %d", id)
	return err.Error()
}

func (g *serverGroup) awaitLog(id int, text string) (log string) {
	g.t.Helper()
	testwait.Until(g.t, fmt.Sprintf("server %d logs %q", id, text), func() bool {
		b, _ := os.ReadFile(g.file("log", id))
		log = string(b)
		return strings.Contains(log, text)
	})
	return log
}

func (g *serverGroup) moveAway(folder string) {
	g.t.Helper()
	require.NoError(g.t, os.Rename(folder, filepath.Join(g.t.TempDir(), "old")))
}

func (g *serverGroup) wipe(id int) { g.moveAway(filepath.Join(g.file("data", id), "zooctl")) }

// retryOn runs op on a connection to one server. It retries until op succeeds, because membership changes
// interrupt connections.
func (g *serverGroup) retryOn(id int, op func(*ops.Conn) error) {
	g.t.Helper()
	testwait.Until(g.t, fmt.Sprintf("server %d serves", id), func() bool {
		conn, err := ops.Dial(g.t.Context(), ops.Config{Servers: []string{g.address(id)}})
		if err != nil {
			return false
		}
		defer conn.Close()
		return op(conn) == nil
	})
}

func (g *serverGroup) write(id int, path string) {
	g.t.Helper()
	g.retryOn(id, func(conn *ops.Conn) error {
		if _, err := conn.Create(g.t.Context(), path, nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNodeExists) {
			return err
		}
		return nil
	})
}

func (g *serverGroup) requireZnode(name string, ids ...int) {
	g.t.Helper()
	for _, id := range ids {
		g.retryOn(id, func(conn *ops.Conn) error {
			names, err := conn.FreshChildren(g.t.Context(), "/")
			if err == nil {
				require.Contains(g.t, names, name, "children of / on server %d", id)
			}
			return err
		})
	}
}

var three = []int{1, 2, 3}

func TestServerWithStandaloneDataRefusesToJoinEnsemble(t *testing.T) {
	f := newServerGroup(t)
	f.start(nil, 1)
	f.write(1, "/kept")
	f.stop(1)

	f.start(three, 1)
	output, backup := f.awaitDataError(1), "FILE="+f.file("backup", 0)+".yaml"

	f.start([]int{1}, 1)
	f.requireZnode("kept", 1)
	hinttest.Follow(t, "localcluster.growStandalone", output, "SERVER="+f.address(1), backup)

	f.stop(1)
	step, _ := hinttest.Find("localcluster.growStandalone", output) // cannot fail, because Follow found the same hint
	f.moveAway(step.Values["folder"])
	f.start(three, three...)
	f.requireZnode("zookeeper", 1)
	hinttest.Follow(t, "localcluster.growStandalone:2", output, "SERVERS="+f.address(1), backup)
	f.requireZnode("kept", three...)
}

// prepareSingleServer creates the data directory of a one-server ensemble that allows reconfiguration.
func (g *serverGroup) prepareSingleServer() {
	g.extra = "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes\n"
	g.start([]int{1}, 1)
	g.write(1, "/kept")
	g.stop(1)
}

func TestReconfigAddsMembersToOneServerEnsemble(t *testing.T) {
	f := newServerGroup(t)
	f.prepareSingleServer()
	f.start(three, 2, 1)
	f.requireZnode("kept", 1)
	f.start([]int{1, 3}, 3)
	output := f.awaitLog(1, "remain in effect")
	for _, id := range []int{2, 3} {
		f.awaitLog(id, "waiting to be added")
		hinttest.Follow(t, "localcluster.addToSingle", output, "SERVER="+f.address(1), fmt.Sprintf("LINE=server.%d=127.0.0.1:%d:%d;%s", id, f.ports[5+id], f.ports[10+id], f.address(id)))
		f.requireZnode("kept", id)
	}
}

// Server 1 has the data of a one-server ensemble. Servers 2 and 3 form a new ensemble while server 1 is down, so its
// data conflicts with theirs.
func TestServerExitsIfPeersFormedEnsembleWithoutIt(t *testing.T) {
	f := newServerGroup(t)
	f.prepareSingleServer()

	f.start(three, 2, 3)
	f.write(2, "/other")
	f.requireZnode("other", 3)
	f.start(three, 1)
	assert.Contains(t, f.awaitDataError(1), "belongs to another ensemble", "error of server 1")
	assert.NotContains(t, f.awaitLog(1, ""), "here: leader", "log of server 1")

	f.stop(2, 3)
	f.start(three, 1)
	f.requireZnode("kept", 1)
	f.start(three, 2)
	f.awaitDataError(1)
}

func TestEditingConfigFileUpdatesServerAddressesButNotMembership(t *testing.T) {
	testkind.Slow(t)
	f := newServerGroup(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.stop(three...)

	f.ports[5+2] = f.ports[0]
	replaced := []int{1, 2, 4}
	f.start(replaced, replaced...)
	output, backup := f.awaitLog(1, "lists the members 1, 2, 4, but the stored members 1, 2, 3 remain in effect"), "FILE="+f.file("backup", 0)+".yaml"
	f.retryOn(1, func(conn *ops.Conn) error {
		config, _, err := conn.EnsembleConfig(t.Context())
		if err == nil {
			assert.Contains(t, string(config), fmt.Sprintf("server.2=127.0.0.1:%d:", f.ports[0]), "ensemble configuration")
		}
		return err
	})

	hinttest.Follow(t, "localcluster.moveToNewMembers", output, "SERVERS="+f.address(1), backup)
	f.stop(replaced...)
	for _, id := range replaced {
		f.wipe(id)
	}

	f.start(replaced, replaced...)
	f.requireZnode("zookeeper", 4)
	hinttest.Follow(t, "localcluster.moveToNewMembers:2", output, "SERVERS="+f.address(4), backup)
	f.requireZnode("kept", replaced...)
}

func TestServerLogSuggestsWorkingCommandsForReplacingAMember(t *testing.T) {
	f := newServerGroup(t)
	f.extra = "reconfigEnabled=true\nskipACL=yes\n"
	f.start(three, three...)
	f.write(1, "/kept")

	f.stop(three...)
	f.start([]int{1, 2, 4}, 1, 2, 4)
	f.start(three, 3)
	f.requireZnode("kept", three...)
	f.awaitLog(4, "waiting to be added")
	output, servers := f.awaitLog(1, "remain in effect"), "SERVERS="+strings.Join([]string{f.address(1), f.address(2), f.address(3), f.address(4)}, ",")

	hinttest.Follow(t, "localcluster.reconfigureMembers", output, servers, fmt.Sprintf("LINE=server.4=127.0.0.1:%d:%d;%s", f.ports[5+4], f.ports[10+4], f.address(4)))
	f.requireZnode("kept", 4)

	hinttest.Follow(t, "localcluster.reconfigureMembers:2", output, servers, "ID=3")
	f.awaitLog(1, "3 (has left)")

	f.stop(1)
	f.start([]int{1, 2, 4}, 1)
	assert.NotContains(t, f.awaitLog(1, "serves clients"), "remain in effect", "log after the reconfiguration")
}

// The test makes a write that only servers 1 and 3 store, and then erases the data of server 3. If server 3 were
// allowed to vote, server 2 would become the leader and the write would be lost.
func TestWipedServerRejoinsWithoutLosingWrites(t *testing.T) {
	testkind.Slow(t)
	f := newServerGroup(t)
	f.start(three, three...)
	f.requireZnode("zookeeper", three...)

	f.stop(2)
	f.write(3, "/acknowledged")
	f.stop(1, 3)
	f.wipe(3)
	f.start(three, 2, 3)
	assert.NotContains(t, f.awaitLog(3, "waits to get it from the leader"), "stopping", "log of server 3")
	f.awaitLog(2, "peer 3")

	f.start(three, 1)
	f.requireZnode("acknowledged", three...)
	f.awaitLog(3, ": [1 2 3]")

	f.stop(three...)
	f.start(three, three...)
	f.write(3, "/after-a-restart")
	f.stop(3)
	f.wipe(3)
	f.start(three, 3)
	f.requireZnode("after-a-restart", 3)
}

func TestServerLogsHowToRecoverWhenAllItsPeersHaveLostTheirData(t *testing.T) {
	testkind.Slow(t)
	f := newServerGroup(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.requireZnode("kept", three...)

	f.stop(2, 3)
	for _, id := range []int{2, 3} {
		f.wipe(id)
		f.start(three, id)
		f.awaitLog(id, "waits to get it from the leader")
	}
	output := f.awaitLog(1, "2 of 3 voters have lost their data")

	f.stop(1)
	hinttest.Follow(t, "consensus.continueWithThisData", output)
	f.start(three, 1)
	f.requireZnode("kept", three...)
}

// Two empty servers that cannot reach the third form a new ensemble. If one of them later contacts the original
// ensemble, it must exit, so that the two transaction logs are never mixed.
func TestServerExitsIfItsDataBelongsToAnotherEnsemble(t *testing.T) {
	testkind.Slow(t)
	f := newServerGroup(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.requireZnode("kept", three...)

	f.stop(three...)
	f.wipe(3)
	aside := f.file("aside", 2)
	require.NoError(t, os.Rename(f.file("data", 2), aside))
	f.start(three, 2, 3)
	f.write(3, "/foreign")
	f.stop(2, 3)
	require.NoError(t, errors.Join(os.RemoveAll(f.file("data", 2)), os.Rename(aside, f.file("data", 2))))

	f.start(three, three...)
	f.moveAway(hinttest.Values(t, "localcluster.startWithoutData", f.awaitDataError(3))["folder"])
	f.start(three, 3)
	f.requireZnode("kept", three...)
}
