//go:build linux || darwin

package admin_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// layout is the configuration of an ensemble with three voters.
type layout struct {
	observer bool   // whether to add server 4 as an observer
	listed   bool   // whether client addresses are in the server.N lines instead of clientPort
	lines    string // additional lines for zoo.cfg
}

// processEnsemble is an ensemble in which each server is a separate process with its own zoo.cfg.
type processEnsemble struct {
	t       *testing.T
	dir     string
	clients []string
	running map[int]*exec.Cmd // keyed by server ID
}

func freePort(t *testing.T) int {
	l := testport.Listen(t)
	defer l.Close() // frees the port for the server process
	return l.Addr().(*net.TCPAddr).Port
}

func startProcessEnsemble(t *testing.T, l layout) *processEnsemble {
	t.Helper()
	if clustertest.Engine() == "apache" && os.Getenv("ZOOCTL_TEST_DIST") == "" {
		t.Skip("needs the jars of Apache ZooKeeper 3.9 or later in ZOOCTL_TEST_DIST")
	}

	e := &processEnsemble{t: t, dir: t.TempDir(), running: make(map[int]*exec.Cmd)}
	roles := []string{"participant", "participant", "participant"}
	if l.observer {
		roles = append(roles, "observer")
	}

	shared := "tickTime=2000\ninitLimit=10\nsyncLimit=5\nforceSync=no\nadmin.enableServer=false\nmaxClientCnxns=0\n" + l.lines
	var own []string
	for i, role := range roles {
		port := freePort(t)
		e.clients = append(e.clients, fmt.Sprintf("127.0.0.1:%d", port))
		shared += fmt.Sprintf("server.%d=127.0.0.1:%d:%d:%s", i+1, freePort(t), freePort(t), role)
		own = append(own, "dataDir="+e.dataDir(i+1)+"\n")
		if l.listed {
			shared += ";" + e.clients[i]
		} else {
			own[i] += fmt.Sprintf("clientPortAddress=127.0.0.1\nclientPort=%d\n", port)
		}
		shared += "\n"
	}

	for i := range roles {
		dataDir := e.dataDir(i + 1)
		err := errors.Join(os.Mkdir(dataDir, 0o700),
			os.WriteFile(filepath.Join(dataDir, "myid"), fmt.Appendln(nil, i+1), 0o600),
			os.WriteFile(filepath.Join(dataDir, "zoo.cfg"), []byte(own[i]+shared), 0o600))
		require.NoError(t, err)
	}

	t.Cleanup(func() {
		for id := range e.running {
			e.kill(id)
		}
	})
	e.startAll()
	return e
}

func (e *processEnsemble) dataDir(id int) string { return filepath.Join(e.dir, fmt.Sprint(id)) }

func (e *processEnsemble) servers() string { return strings.Join(e.clients, ",") }

// startAll starts any stopped servers and waits until all servers are ready.
func (e *processEnsemble) startAll() {
	e.t.Helper()
	for id := 1; id <= len(e.clients); id++ {
		if e.running[id] != nil {
			continue
		}

		file := filepath.Join(e.dataDir(id), "zoo.cfg")
		argv := []string{os.Args[0], "server", "--config", file}
		if clustertest.Engine() == "apache" {
			jars := filepath.Join(os.Getenv("ZOOCTL_TEST_DIST"), "*")
			argv = []string{"java", "-Xmx128m", "-cp", jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file}
		}

		cmd := exec.Command(argv[0], argv[1:]...)
		cmd.Env = cmdtest.Env(e.dir)
		testproc.KillOnTestExit(cmd)
		require.NoError(e.t, cmd.Start())
		e.running[id] = cmd
	}

	e.awaitLeader()
}

func (e *processEnsemble) kill(id int) {
	_ = e.running[id].Process.Kill()
	_ = e.running[id].Wait()
	delete(e.running, id)
}

// awaitLeader waits until all running servers are ready, and returns the leader's ID.
func (e *processEnsemble) awaitLeader() (leader int) {
	e.t.Helper()
	testwait.Until(e.t, "all running servers are ready and one is the leader", func() bool {
		leaders := 0
		for id := range e.running {
			text, _ := wiretest.Word(e.clients[id-1], "srvr") // an error means that the server is still starting
			if !strings.Contains(text, "Mode: ") {
				return false
			}
			if strings.Contains(text, "Mode: leader") {
				leader = id
				leaders++
			}
		}
		return leaders == 1
	})
	return leader
}

// balancer starts a round-robin TCP load balancer for the running servers and returns its address.
func (e *processEnsemble) balancer() string {
	var turn atomic.Int64
	return tcptest.Serve(e.t, testport.Listen(e.t), func(c net.Conn) {
		first := int(turn.Add(1)) % len(e.clients)
		tcptest.Forward(c, slices.Concat(e.clients[first:], e.clients[:first])...)
	})
}
