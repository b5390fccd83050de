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

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
)

// stockServers starts three Apache servers with the settings of zoo_sample.cfg, which allow only the word srvr.
func stockServers(t *testing.T) (servers []*apachetest.Server, addresses []string) {
	t.Helper()
	jars := os.Getenv("ZOOCTL_TEST_DIST")
	if jars == "" {
		t.Skip("needs the jars of ZOOCTL_TEST_DIST")
	}
	servers, err := apachetest.New(t.TempDir(), jars, 3)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range servers {
		s.Config = append(s.Config, "initLimit=10", "syncLimit=5") // the last value counts
		t.Cleanup(s.Kill)
		if err := s.Start(); err != nil {
			t.Fatal(err)
		}
		addresses = append(addresses, s.Address)
	}
	return servers, addresses
}

// writeUntil creates znodes with one session until ctx ends, and returns the names of the acknowledged ones.
func writeUntil(ctx context.Context, conn *ops.Conn) (acknowledged []string) {
	for i := 0; await.Sleep(ctx, 20*time.Millisecond); i++ {
		name := fmt.Sprint("write-", i)
		if _, err := conn.Create(ctx, "/"+name, nil, ops.CreateOptions{}); err == nil {
			acknowledged = append(acknowledged, name)
		}
	}
	return acknowledged
}

func TestApacheRestartsUnderAWriterThatLosesNothing(t *testing.T) {
	testkind.SlowOnApache(t)
	testkind.Apache(t, "it is about a stock zoo.cfg")
	servers, addresses := stockServers(t)
	p := newPlaceOn(t, func(*testing.T, string) string { return strings.Join(addresses, ",") })
	if _, err := p.run("zooctl", "health", "-w", patience.String()); err != nil {
		t.Fatal(err)
	}
	conn, err := ops.Dial(t.Context(), ops.Config{Servers: addresses, SessionTimeout: 40 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := conn.Create(t.Context(), "/writer", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	writing, stop := context.WithCancel(t.Context())
	var acknowledged []string
	var writer sync.WaitGroup
	writer.Go(func() { acknowledged = writeUntil(writing, conn) })
	defer writer.Wait()
	defer stop()

	roles := restartAll(t, p, servers)
	stop()
	writer.Wait()

	if strings.Join(roles, " ") != "follower follower leader" || len(acknowledged) == 0 {
		t.Errorf("it has restarted %q, under %d writes", roles, len(acknowledged))
	}
	t.Logf("%d writes were acknowledged", len(acknowledged))
	for _, address := range addresses {
		out, err := p.run("zooctl", "-z", address, "ls", "--sync", "/")
		if err != nil {
			t.Fatal(err)
		}
		names := strings.Fields(out)
		for _, name := range append(acknowledged, "writer") { // which shows that the session has survived
			if !slices.Contains(names, name) {
				t.Errorf("%s lacks /%s", address, name)
			}
		}
	}
}

// restartAll runs the script, whose command asks this process for each restart. It returns the roles that the
// restarted servers had.
func restartAll(t *testing.T, p *place, servers []*apachetest.Server) (roles []string) {
	t.Helper()
	script := p.command("restart-zookeeper.sh", `echo "restart $server"; read -r`)
	script.Stderr = t.Output()
	done, err1 := script.StdinPipe()
	requests, err2 := script.StdoutPipe()
	if err := cmp.Or(err1, err2, script.Start()); err != nil {
		t.Fatal(err)
	}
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
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := script.Wait(); err != nil {
		t.Fatal(err)
	}
	return roles
}
