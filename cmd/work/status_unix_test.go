//go:build linux || darwin

package work_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell/ptytest"
)

func statusCommand(t *testing.T, servers string, args ...string) *exec.Cmd {
	self, _ := os.Executable()
	c := exec.Command(self, append([]string{"status", "-z", servers}, args...)...)
	c.Env = append(cmdtest.Env(t.TempDir()), "NO_COLOR=1")
	return c
}

func TestStatusWithoutRecipesPointsToHealth(t *testing.T) {
	t.Parallel()
	conn := clustertest.Dial(t, clustertest.Embedded(t, 1, func(*server.Config) {}))
	w := ptytest.Start(t, statusCommand(t, conn.Server()))
	w.Until("the hint", func() bool { return strings.Contains(w.Seen(), "health'") })
	if status := w.Ends(); status != 0 {
		t.Errorf("status %d", status)
	}
	hinttest.Follow(t, "work.checkServers", w.Seen())
}

func TestStatusFollowsWithinTheWindow(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	conn := clustertest.Dial(t, clustertest.Embedded(t, 1, func(*server.Config) {}))
	hold := func(path, who string) {
		if _, err := conn.Create(t.Context(), path+"/lock-0000000000", []byte(who), ops.CreateOptions{Parents: true, Ephemeral: true}); err != nil {
			t.Fatal(err)
		}
	}
	hold("/b/"+strings.Repeat("long-", 30), "\x1b]0;title\a"+strings.Repeat("名", 500))
	for i := range 40 {
		hold(fmt.Sprint("/c/", i), "other")
	}
	w := ptytest.Start(t, statusCommand(t, conn.Server(), "-f", "--interval", "50ms"))
	w.Until("the first page", func() bool { return strings.Contains(w.Seen(), "more lines)") })
	hold("/a", "newcomer")
	w.Until("the new lock", func() bool { return strings.Contains(w.Seen(), "holder newcomer") })
	w.Send("\x03")
	if status := w.Ends(); status != 130 {
		t.Errorf("status %d", status)
	}
	if !strings.Contains(w.Seen(), `\x1b]0;title`) {
		t.Errorf("the name is not escaped:\n%s", w.Seen())
	}
	for line := range strings.Lines(strings.NewReplacer("\x1b[H\x1b[2J", "", "^C", "").Replace(w.Seen())) {
		if render.Width(line) > 80 || strings.HasPrefix(line, "/c/9") {
			t.Errorf("outside the window: %s", line)
		}
	}
}

func TestStatusFollowsThroughAnOutage(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "it restarts its server")
	t.Parallel()
	ensemble := clustertest.New(t, clustertest.Size(1))
	if _, err := ensemble.Connect().Create(t.Context(), "/q/qn-0000000000", nil, ops.CreateOptions{Parents: true}); err != nil {
		t.Fatal(err)
	}
	c := statusCommand(t, ensemble.Servers(), "-f", "--interval", "50ms")
	out, _ := c.StdoutPipe()
	lines := bufio.NewScanner(out)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer c.Wait()
	defer c.Process.Kill()
	defer time.AfterFunc(time.Minute, func() { c.Process.Kill() }).Stop()
	await := func(want string) {
		t.Helper()
		for lines.Scan() && !strings.Contains(lines.Text(), "gone") {
			if strings.Contains(lines.Text(), want) {
				return
			}
		}
		t.Fatalf("no line with %q; the last is %q", want, lines.Text())
	}
	await("/q\tqueue\twaiting")
	ensemble.Kill("all")
	await("/q\tqueue\tunknown")
	ensemble.Start("all")
	await("/q\tqueue\twaiting")
}

func TestStatusLabelsTimeOfJoining(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Start(t, servers, "elect", "run", "/leader", "--id", "one", "--", "sleep", "1000")
	cmdtest.AwaitContenders(t, clustertest.Dial(t, servers), "/leader", 1)
	ptytest.Start(t, statusCommand(t, servers, "/leader")).Expect("leader one (joined ")
}
