//go:build linux || darwin

package admin_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// layout is the configuration of an ensemble with three voters.
type layout struct {
	observer bool   // server 4 observes
	listed   bool   // the list of members has the addresses for clients; otherwise each server has a clientPort
	lines    string // more of zoo.cfg
}

// processes is an ensemble that runs from files, with a process for each server.
type processes struct {
	t       *testing.T
	dir     string
	clients []string
	running map[int]*exec.Cmd // by id
}

func freePort(t *testing.T) int {
	l := wiretest.Listen(t)
	defer l.Close() // a server wants it
	return l.Addr().(*net.TCPAddr).Port
}

func startProcesses(t *testing.T, l layout) *processes {
	t.Helper()
	if clustertest.Engine() == "apache" && os.Getenv("ZOOCTL_TEST_DIST") == "" {
		t.Skip("starts JVMs of its own: it runs on Apache ZooKeeper 3.9")
	}
	e := &processes{t: t, dir: t.TempDir(), running: make(map[int]*exec.Cmd)}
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
		own = append(own, "dataDir="+e.folder(i+1)+"\n")
		if l.listed {
			shared += ";" + e.clients[i]
		} else {
			own[i] += fmt.Sprintf("clientPortAddress=127.0.0.1\nclientPort=%d\n", port)
		}
		shared += "\n"
	}
	for i := range roles {
		folder := e.folder(i + 1)
		err := errors.Join(os.Mkdir(folder, 0o700),
			os.WriteFile(filepath.Join(folder, "myid"), fmt.Appendln(nil, i+1), 0o600),
			os.WriteFile(filepath.Join(folder, "zoo.cfg"), []byte(own[i]+shared), 0o600))
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for id := range e.running {
			e.kill(id)
		}
	})
	e.startAll()
	return e
}

func (e *processes) folder(id int) string { return filepath.Join(e.dir, fmt.Sprint(id)) }

func (e *processes) servers() string { return strings.Join(e.clients, ",") }

// startAll starts the servers that do not run, and waits until all serve.
func (e *processes) startAll() {
	e.t.Helper()
	for id := 1; id <= len(e.clients); id++ {
		if e.running[id] != nil {
			continue
		}
		file := filepath.Join(e.folder(id), "zoo.cfg")
		argv := []string{os.Args[0], "server", "--config", file}
		if clustertest.Engine() == "apache" {
			jars := filepath.Join(os.Getenv("ZOOCTL_TEST_DIST"), "*")
			argv = []string{"java", "-Xmx128m", "-cp", jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file}
		}
		cmd := exec.Command(argv[0], argv[1:]...) //nolint:gosec // this program, or Java
		cmd.Env = append(os.Environ(), "HOME="+e.dir, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_TEST_MAIN=yes")
		testproc.KillOnTestExit(cmd)
		if err := cmd.Start(); err != nil {
			e.t.Fatal(err)
		}
		e.running[id] = cmd
	}
	e.settle()
}

func (e *processes) kill(id int) {
	_ = e.running[id].Process.Kill() // Wait tells nothing more
	_ = e.running[id].Wait()
	delete(e.running, id)
}

// settle waits until all running servers serve, and returns the id of the leader.
func (e *processes) settle() (leader int) {
	e.t.Helper()
	clustertest.Until(e.t, "the running servers serve", func() bool {
		leaders := 0
		for id := range e.running {
			text, _ := wiretest.Word(e.clients[id-1], "srvr") // a server that starts has no mode yet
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

// balancer returns an address that passes connections to the running servers in turn.
func (e *processes) balancer() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = l.Close() })
	var turn atomic.Int64
	pass := func(c net.Conn) {
		defer c.Close()
		first := int(turn.Add(1))
		for i := range e.clients {
			to, err := net.Dial("tcp", e.clients[(first+i)%len(e.clients)])
			if err != nil {
				continue
			}
			go func() { // ends with either side
				_, _ = io.Copy(to, c)
				_ = to.Close()
			}()
			_, _ = io.Copy(c, to)
			return
		}
	}
	go func() { // ends with the listener
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go pass(c)
		}
	}()
	return l.Addr().String()
}
