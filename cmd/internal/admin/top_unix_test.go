//go:build linux || darwin

package admin_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// startTop runs 'zooctl top' on a terminal of the given size.
func startTop(t *testing.T, servers string, columns, rows int, flags ...string) *screentest.Screen {
	t.Helper()
	home := t.TempDir()
	dir := filepath.Join(home, ".config", "zooctl")
	require.NoError(t, os.MkdirAll(dir, 0o700))
	text := "contexts:\n  test: {servers: ['" + strings.ReplaceAll(servers, ",", "', '") + "']}\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(text), 0o600))

	cmd := cmdtest.Command(home, append([]string{"--context", "test", "top", "--interval", "200ms"}, flags...)...)
	cmd.Env = append(cmd.Env, "TERM=xterm-256color", "TZ=UTC")
	return screentest.Start(t, cmd, columns, rows)
}

var (
	metricColumn   = regexp.MustCompile(`  +(-|[0-9.]+(ms)?)`)
	trailingSpaces = regexp.MustCompile(`(?m) +$`)
	sparkline      = regexp.MustCompile(`(?m) +[0-9.]+/s [▁▂▃▄▅▆▇█ ].*$`)
)

// maskMetrics makes a screen reproducible by replacing each metric with 9 and removing the sparklines.
func maskMetrics(screen string) string {
	screen = sparkline.ReplaceAllString(screen, "")
	screen = metricColumn.ReplaceAllStringFunc(screen, func(s string) string { return strings.Repeat(" ", len(s)-1) + "9" })
	return trailingSpaces.ReplaceAllString(screen, "")
}

// keepReading reads in a loop until the test finishes, so that top always shows "get" as the client's last operation.
func keepReading(t *testing.T, conn *ops.Conn) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	t.Cleanup(func() {
		cancel()
		<-done
	})

	go func() {
		defer close(done)
		for await.Sleep(ctx, 10*time.Millisecond) {
			_, _, _ = conn.Get(ctx, "/") // only the traffic matters, so the result is ignored
		}
	}()
}

// TestTopRendersServerAndClientPagesAtThreeTerminalSizes compares each page with a golden file.
func TestTopRendersServerAndClientPagesAtThreeTerminalSizes(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 3)
	worker, watcher := testzk.Dial(t, testzk.First(servers)), testzk.Dial(t, testzk.First(servers))
	_, err := worker.Create(t.Context(), "/worker", nil, ops.CreateOptions{Ephemeral: true})
	for _, path := range []string{"/", "/worker"} {
		_, _, _, failure := watcher.GetW(t.Context(), path)
		err = errors.Join(err, failure)
	}
	require.NoError(t, err)
	keepReading(t, worker)
	keepReading(t, watcher)

	for _, size := range []struct {
		name          string
		columns, rows int
	}{{"80x24", 80, 24}, {"200x50", 200, 50}, {"40x10", 40, 10}} {
		t.Run(size.name, func(t *testing.T) {
			s := startTop(t, servers, size.columns, size.rows, "--connect-timeout", testwait.Timeout.String())
			s.Shows("healthy")
			s.Send("s") // sort by role, because the addresses differ between runs
			s.Shows("ROLE↓")
			s.Golden(size.name+"-servers", "leader", maskMetrics)

			s.Send("\t")
			s.Shows("REQ/S↓")
			s.Send("s")
			s.Send("s") // sort by the clients' ephemeral znodes and watches
			s.Golden(size.name+"-clients", "get", maskMetrics)

			s.Send("\t")
			s.Shows("ROLE")
			s.Send("q")
			assert.Zero(t, s.Ends(), "exit code of top")
		})
	}
}

func TestTopKeepsWorkingWhenOneServerIsUnresponsive(t *testing.T) {
	l := testport.Listen(t) // clients can connect, but never get a reply
	defer l.Close()
	s := startTop(t, clustertest.Start(t, 2)+","+l.Addr().String(), 120, 24)
	s.Shows("no answer")
	s.Shows("degraded: " + l.Addr().String() + ": it does not answer")

	s.Send("?")
	s.Shows("requests queued on the server")
	s.Send("q") // close the help page
	s.Shows("OUTSTANDING  CONNECTIONS")
	s.Shows("leader")

	s.Send("q")
	assert.Zero(t, s.Ends(), "exit code of top")
}
