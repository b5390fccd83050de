// Package apachetest runs individual Apache ZooKeeper servers in directories that the caller can prepare and
// inspect. Package localcluster does not expose its data directories in that way.
package apachetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// ErrExited means that a server exited before it was ready.
var ErrExited = errors.New("the server exited before it was ready")

// Server is one ZooKeeper server. Dir contains zoo.cfg, server.log and the dataDir "data".
type Server struct {
	Dir, Jars string
	Config    []string // further lines of zoo.cfg
	JVM       []string // JVM flags
	Address   string   // client address
	ID        int      // written to the myid file
	ClassPath string   // the default is every jar in the directory Jars
	Prefix    []string // a command that executes java, such as "ip netns exec NAME"

	cmd    *exec.Cmd
	exited chan struct{}
}

// New returns n members of an ensemble in numbered directories below dir. With n = 0 it returns one
// standalone server.
func New(dir, jars string, n int) (servers []*Server, err error) {
	var members []string
	for id := 1; id <= max(n, 1); id++ {
		var ports [3]int // for clients, the quorum and elections
		for i := range ports {
			if ports[i], err = testport.Reserve(); err != nil {
				return nil, err
			}
		}

		if n > 0 {
			members = append(members, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", id, ports[1], ports[2]))
		}
		own := []string{fmt.Sprint("clientPort=", ports[0]), "clientPortAddress=127.0.0.1", "dataDir=./data", "tickTime=2000", "initLimit=30", "syncLimit=30"}
		servers = append(servers, &Server{
			Dir: filepath.Join(dir, fmt.Sprint(id)), Jars: jars, Config: own,
			Address: fmt.Sprint("127.0.0.1:", ports[0]), ID: id,
		})
	}

	if n == 1 {
		members = append(members, "standaloneEnabled=false")
	}
	for _, s := range servers {
		s.Config = append(s.Config, members...)
	}
	return servers, nil
}

// DataDir returns the path of the server's dataDir.
func (s *Server) DataDir() string { return filepath.Join(s.Dir, "data") }

// Log returns the server's combined stdout and stderr.
func (s *Server) Log() string {
	text, _ := os.ReadFile(filepath.Join(s.Dir, "server.log")) // it may not have started
	return string(text)
}

// killOnEOFScript is a shell script that runs a program and kills it when stdin is closed, which happens when
// this process exits.
const killOnEOFScript = `exec 3<&0; (read -r _ <&3; kill -9 $$) >/dev/null 2>&1 & exec "$@"`

// Start starts the server, and does not wait for it.
func (s *Server) Start() error {
	err := errors.Join(
		os.MkdirAll(s.DataDir(), 0o700),
		os.WriteFile(filepath.Join(s.DataDir(), "myid"), fmt.Appendln(nil, s.ID), 0o600),
		os.WriteFile(filepath.Join(s.Dir, "zoo.cfg"), []byte(strings.Join(s.Config, "\n")+"\n"), 0o600))
	if err != nil {
		return err
	}

	log, err := os.Create(filepath.Join(s.Dir, "server.log"))
	if err != nil {
		return err
	}
	defer log.Close()

	java := []string{"java", "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.jmx.log4j.disable=true", "-Dfile.encoding=UTF-8"}
	main := []string{"-cp", cmp.Or(s.ClassPath, filepath.Join(s.Jars, "*")), "org.apache.zookeeper.server.quorum.QuorumPeerMain", "./zoo.cfg"}
	cmd := exec.Command("sh", slices.Concat([]string{"-c", killOnEOFScript, "sh"}, s.Prefix, java, s.JVM, main)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.Dir, log, log
	if _, err := cmd.StdinPipe(); err != nil { // Wait closes it
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	ended := make(chan struct{})
	s.cmd, s.exited = cmd, ended
	go func() { // exits when the server does
		_ = cmd.Wait()
		close(ended)
	}()
	return nil
}

// Run starts the server and kills it when the test finishes. If the test fails, Run prints the end of the log.
func (s *Server) Run(t testing.TB) {
	t.Helper()
	if err := s.Start(); err != nil {
		t.Fatalf("start Apache ZooKeeper: %v", err)
	}
	t.Cleanup(func() {
		s.Kill()
		if t.Failed() {
			text := s.Log()
			t.Logf("the server's log ends with:\n%s", text[max(0, len(text)-3000):])
		}
	})
}

// WaitReady waits until the server is ready, and returns its response to the srvr command.
func (s *Server) WaitReady(ctx context.Context) (string, error) {
	for {
		if answer := s.srvr(); strings.Contains(answer, "Mode: ") {
			return answer, nil
		}
		select {
		case <-s.exited:
			return "", ErrExited
		case <-ctx.Done():
			return "", context.Cause(ctx)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (s *Server) srvr() string {
	conn, err := net.Dial("tcp", s.Address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second)) // after any failure, the answer is empty
	_, _ = io.WriteString(conn, "srvr")
	answer, _ := io.ReadAll(conn)
	return string(answer)
}

// Kill kills the server, if it was started, and waits for it to exit.
func (s *Server) Kill() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill() // it may have exited
		<-s.exited
	}
}
