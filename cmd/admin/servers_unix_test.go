//go:build linux || darwin

package admin_test

import (
	"context"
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
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// zooctl runs a line on servers, and returns its exit code and all that it prints.
func zooctl(t *testing.T, servers, line string) (code int, text string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-z", servers}, strings.Fields(line)...)...) //nolint:gosec // this program
	home := t.TempDir()
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0")
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), string(out)
	} else if err != nil {
		t.Fatal(err)
	}
	return 0, string(out)
}

// TestCommandsSayWhatIsNoZooKeeper: each command has one clear reason, and does not show what the other side sends.
func TestCommandsSayWhatIsNoZooKeeper(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // ends with the listener
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.ReadFull(c, make([]byte, 4))
			_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
			_ = c.Close()
		}
	}()
	for line, want := range map[string]int{"health": 1, "health -o nagios": 2, "doctor": 69, "sessions": 69, "admin mntr": 69, "config": 69, "top -n 1 --interval 10ms -o json": 0} {
		code, text := zooctl(t, l.Addr().String(), line)
		if code != want || strings.Contains(text, "HTTP") || !strings.Contains(text, "the peer does not speak ZooKeeper's protocol") {
			t.Errorf("%s: %d, want %d\n%s", line, code, want, text)
		}
	}
}

// member is one server of an ensemble that servers join and leave.
type member struct{ line, client string }

// newMember returns a place for a server. Its ports were free a moment ago.
func newMember(t *testing.T, id int) member {
	t.Helper()
	var ports []any
	for range 3 {
		port, err := testport.Reserve()
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, port)
	}
	return member{fmt.Sprintf("server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d", append([]any{id}, ports...)...), fmt.Sprintf("127.0.0.1:%d", ports[2])}
}

// start runs server number id of some members.
func start(t *testing.T, id int, members []member) {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "zoo.cfg")
	text := fmt.Sprintf("tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=%s\nreconfigEnabled=true\nskipACL=yes\nadmin.enableServer=false\n4lw.commands.whitelist=*\n", dir)
	for _, m := range members {
		text += m.line + "\n"
	}
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "myid"), fmt.Appendln(nil, id), 0o600), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- localcluster.Serve(ctx, localcluster.ServeOptions{Config: file, Log: io.Discard}) }() // waited for below
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestReconfigAddsANewServer: a server that never was a member joins an ensemble of three, and leaves it.
func TestReconfigAddsANewServer(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir()) // for the secret that the servers share
	var members []member
	var servers []string
	for id := 1; id <= 4; id++ {
		members = append(members, newMember(t, id))
		servers = append(servers, members[id-1].client)
	}
	three, four := strings.Join(servers[:3], ","), strings.Join(servers, ",")
	healthy := func(servers string) {
		t.Helper()
		clustertest.Until(t, "health of "+servers, func() bool { code, _ := zooctl(t, servers, "health"); return code == 0 })
	}
	for id := 1; id <= 3; id++ {
		start(t, id, members[:3])
	}
	healthy(three)
	joining := newMember(t, 5).line + " " + newMember(t, 6).line + " " + newMember(t, 7).line
	if code, text := zooctl(t, three, "reconfig add "+joining); code != 75 || !strings.Contains(text, "3 of its 6 voters; IDs of the servers that are not serving: 5, 6, 7") {
		t.Errorf("more new servers than there are: %d, %s", code, text)
	}
	start(t, 4, members)
	if code, text := zooctl(t, three, "reconfig add "+members[3].line); code != 0 || !strings.Contains(text, "\n4\tparticipant\t") {
		t.Fatalf("%d, %s", code, text)
	}
	healthy(four)
	_, want := zooctl(t, servers[0], "get /zookeeper/config")
	if _, got := zooctl(t, servers[3], "get /zookeeper/config"); got != want {
		t.Errorf("the new server has other members, or another version of them:\n%s\nthe others have:\n%s", got, want)
	}
	if code, text := zooctl(t, servers[3], "reconfig rm 4 --force"); code != 0 || strings.Contains(text, "\n4\t") {
		t.Fatalf("%d, %s", code, text)
	}
	healthy(three)
}

func TestReconfigNamesThePermissionThatItLacks(t *testing.T) {
	t.Parallel()
	servers := clustertest.Embedded(t, 3, func(c *server.Config) { c.Reconfig = true })
	if code, text := zooctl(t, servers, "reconfig rm 3 --force"); code != 77 || !strings.Contains(text, "reconfig requires write permission on /zookeeper/config") {
		t.Errorf("%d, %s", code, text)
	}
}

// TestReconfigTellsWhatBecameOfAChange: after a lost connection the members tell whether the change was made.
func TestReconfigTellsWhatBecameOfAChange(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL, c.TickTime = true, true, 100*time.Millisecond })
	one, _, _ := strings.Cut(servers, ",")
	// The leader waits a second for a server that does not run, and answers nothing else on this connection.
	add, code, text := "reconfig add --force --session-timeout 300ms "+newMember(t, 4).line, 0, ""
	clustertest.Until(t, "so short a session lasts until the change is sent", func() bool {
		if code, text = zooctl(t, one, add); code != 79 {
			return true
		}
		if _, members := zooctl(t, one, "config"); strings.Contains(members, "\n4\t") {
			t.Fatalf("the change is made, but the command says: %s", text)
		}
		return false
	})
	if code != 0 || !strings.Contains(text, "\n4\tparticipant\t") {
		t.Errorf("a change that takes longer than the session timeout: %d, %s", code, text)
	}
	proxy := wiretest.NewProxy(t, one)
	proxy.CutReply(wire.OpReconfig)
	if code, text := zooctl(t, proxy.Addr, "reconfig rm 4 --force"); code != 0 || strings.Contains(text, "\n4\t") {
		t.Errorf("the answer is lost: %d, %s", code, text)
	}
	proxy.CutRequest(wire.OpReconfig)
	if code, text := zooctl(t, proxy.Addr, "reconfig rm 3 --force"); code != 69 || !strings.Contains(text, "the members are unchanged") {
		t.Errorf("the request is lost: %d, %s", code, text)
	}
}

func TestReconfigFindsItsOutcomeAlthoughSessionsEndMeanwhile(t *testing.T) {
	t.Parallel()
	servers := clustertest.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL = true, true })
	var reconfigs atomic.Int32
	proxy := faultproxy.New(t, clustertest.First(servers), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != wire.OpReconfig {
			return faultproxy.Fate{}
		}
		switch reconfigs.Add(1) {
		case 1:
			return faultproxy.Fate{Cut: true}
		case 2, 3:
			return faultproxy.Fate{Code: wire.CodeSessionExpired}
		}
		return faultproxy.Fate{}
	}})
	code, text := zooctl(t, proxy.Addr, "reconfig rm 3 --force")
	if code != 69 || !strings.Contains(text, "the members are unchanged") || strings.Count(text, "waiting for it to finish") != 1 {
		t.Errorf("%d, %s", code, text)
	}
}
