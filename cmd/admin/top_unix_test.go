//go:build linux || darwin

package admin_test

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/screen/screentest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// top runs zooctl top in a window of a size.
func top(t *testing.T, servers string, columns, rows int) *screentest.Screen {
	t.Helper()
	home := t.TempDir()
	dir := filepath.Join(home, ".config", "zooctl")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	text := "contexts:\n  test: {servers: ['" + strings.ReplaceAll(servers, ",", "', '") + "']}\n"
	if err := os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "--context", "test", "top", "--interval", "200ms")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "TERM=xterm-256color",
		"ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0", "TZ=UTC")
	return screentest.Start(t, cmd, columns, rows)
}

var (
	metricColumn = regexp.MustCompile(`  +(-|[0-9.]+)`)
	blanks       = regexp.MustCompile(`(?m) +$`)
	course       = regexp.MustCompile(`(?m) +[0-9.]+/s [▁▂▃▄▅▆▇█ ].*$`)
)

// withoutFigures replaces each figure by a 9 in its place, and leaves the sparklines out.
func withoutFigures(screen string) string {
	screen = course.ReplaceAllString(screen, "")
	screen = metricColumn.ReplaceAllStringFunc(screen, func(s string) string { return strings.Repeat(" ", len(s)-1) + "9" })
	return blanks.ReplaceAllString(screen, "")
}

// busy has a client read again and again, so that this stays the last thing that it has done.
func busy(t *testing.T, conn *ops.Conn) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	t.Cleanup(func() {
		cancel()
		<-done
	})
	go func() {
		defer close(done)
		for await.Sleep(ctx, 10*time.Millisecond) {
			_, _, _ = conn.Get(ctx, "/") // it fails at the end
		}
	}()
}

// TestTopScreens compares both pages in three sizes.
func TestTopScreens(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 3)
	worker, watcher := clustertest.Dial(t, clustertest.First(servers)), clustertest.Dial(t, clustertest.First(servers))
	_, err := worker.Create(t.Context(), "/worker", nil, ops.CreateOptions{Ephemeral: true})
	for _, path := range []string{"/", "/worker"} {
		_, _, _, failure := watcher.GetW(t.Context(), path)
		err = errors.Join(err, failure)
	}
	if err != nil {
		t.Fatal(err)
	}
	busy(t, worker)
	busy(t, watcher)
	for _, size := range []struct {
		name          string
		columns, rows int
	}{{"80x24", 80, 24}, {"200x50", 200, 50}, {"40x10", 40, 10}} {
		t.Run(size.name, func(t *testing.T) {
			s := top(t, servers, size.columns, size.rows)
			s.Shows("healthy")
			s.Send("s") // by role: the servers have other addresses each time
			s.Shows("ROLE↓")
			s.Golden(size.name+"-servers", "leader", withoutFigures)
			s.Send("\t")
			s.Shows("REQ/S↓")
			s.Send("s")
			s.Send("s") // by what they hold
			s.Golden(size.name+"-clients", "get", withoutFigures)
			s.Send("\t")
			s.Shows("ROLE")
			s.Send("q")
			if code := s.Ends(); code != 0 {
				t.Errorf("status %d", code)
			}
		})
	}
}

// TestTopShowsAServerThatHangs: its row says so, and the others are shown without waiting for it.
func TestTopShowsAServerThatHangs(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // connections wait there until it is closed
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := top(t, clustertest.Start(t, 2)+","+l.Addr().String(), 120, 24)
	s.Shows("no answer")
	s.Shows("degraded: " + l.Addr().String() + ": it does not answer")
	s.Send("?")
	s.Shows("requests queued on the server")
	s.Send("q") // back
	s.Shows("OUTSTANDING  CONNECTIONS")
	s.Shows("leader")
	s.Send("q")
	if code := s.Ends(); code != 0 {
		t.Errorf("status %d", code)
	}
}
