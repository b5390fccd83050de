//go:build linux || darwin

package work_test

import (
	"bufio"
	"fmt"
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func statusCommand(t *testing.T, servers string, args ...string) *exec.Cmd {
	c := cmdtest.Command(t.TempDir(), append([]string{"status", "-z", servers}, args...)...)
	c.Env = append(c.Env, "NO_COLOR=1")
	return c
}

func TestStatusCommandSuggestsHealthCommandIfThereAreNoZnodes(t *testing.T) {
	t.Parallel()
	conn := testzk.Dial(t, testzk.Embedded(t, 1, func(*server.Config) {}))
	w := ptytest.Start(t, statusCommand(t, conn.Server()))
	w.Until("the hint", func() bool { return strings.Contains(w.Seen(), "health'") })
	assert.Zero(t, w.Ends(), "exit code of status")
	hinttest.Follow(t, "work.checkServers", w.Seen())
}

func TestStatusInFollowModeTruncatesOutputToTerminalSize(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	conn := testzk.Dial(t, testzk.Embedded(t, 1, func(*server.Config) {}))
	hold := func(path, who string) {
		must.Get(conn.Create(t.Context(), path+"/lock-0000000000", []byte(who), ops.CreateOptions{Parents: true, Ephemeral: true}))(t)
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
	assert.Equal(t, 130, w.Ends(), "exit code after Ctrl-C")
	assert.Contains(t, w.Seen(), `\x1b]0;title`, "control characters in the holder's name should be escaped")
	for line := range strings.Lines(strings.NewReplacer("\x1b[H\x1b[2J", "", "^C", "").Replace(w.Seen())) {
		assert.LessOrEqual(t, render.Width(line), 80, "width of the row %q", line)
		assert.NotRegexp(t, "^/c/9", line, "rows below the bottom of the terminal should be omitted")
	}
}

func TestStatusInFollowModeShowsStateAsUnknownUntilServerIsBack(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "it restarts its server")
	t.Parallel()
	ensemble := clustertest.New(t, clustertest.Size(1))
	must.Get(ensemble.Connect().Create(t.Context(), "/q/qn-0000000000", nil, ops.CreateOptions{Parents: true}))(t)

	c := statusCommand(t, ensemble.Servers(), "-f", "--interval", "50ms")
	c.Env = append(c.Env, cmdtest.DefaultConnectTimeout)
	out, _ := c.StdoutPipe()
	lines := bufio.NewScanner(out)
	require.NoError(t, c.Start())
	defer c.Wait()
	defer c.Process.Kill()
	defer time.AfterFunc(testwait.Timeout, func() { c.Process.Kill() }).Stop()

	await := func(want string) {
		t.Helper()
		for lines.Scan() && !strings.Contains(lines.Text(), "gone") {
			if strings.Contains(lines.Text(), want) {
				return
			}
		}
		t.Fatalf("the last line of status -f is %q, want a line with %q", lines.Text(), want)
	}

	await("/q\tqueue\twaiting")

	ensemble.Kill("all")
	await("/q\tqueue\tunknown")

	ensemble.Start("all")
	await("/q\tqueue\twaiting")
}

func TestStatusShowsTimeAtWhichLeaderJoinedElection(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Start(t, servers, "elect", "run", "/leader", "--id", "one", "--", "sleep", "1000")
	cmdtest.AwaitContenders(t, testzk.Dial(t, servers), "/leader", 1)
	ptytest.Start(t, statusCommand(t, servers, "/leader")).Expect("leader one (joined ")
}

func TestGroupMembersAreDecodedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	const group, footer = "/dubbo/com.example.shop.OrderService/providers", "names are stored URL-encoded"
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)

	var stored string
	for _, host := range []string{"10.0.0.2", "10.0.0.1"} {
		stored = url.QueryEscape("dubbo://" + host + ":20880/shop.OrderService?side=provider")
		must.Get(conn.Create(t.Context(), group+"/"+stored, nil, ops.CreateOptions{Parents: true, Ephemeral: true}))(t)
	}

	onScreen := func(columns int, last string, args ...string) string {
		s := screentest.Start(t, cmdtest.Command(t.TempDir(), append(args, "-z", servers)...), columns, 24)
		s.Shows(last)
		return s.Text()
	}

	screen := onScreen(80, footer, "status", "/dubbo")
	assert.Contains(t, screen, "dubbo://10.0.0.1:20880/", "status")
	assert.NotRegexp(t, `(?m)^ +\S{0,8}…`, screen, "status should not wrap the end of a shortened name")
	assert.Contains(t, onScreen(80, footer, "group", "ls", group), "dubbo://10.0.0.1:20880/", "group ls")
	onScreen(300, stored, "status", "/dubbo", "-o", "wide")

	assert.Contains(t, cmdtest.Run(t, 0, servers, "status", "/dubbo"), stored, "piped status")
	assert.Contains(t, cmdtest.Run(t, 0, servers, "group", "ls", group), stored, "piped group ls")
}
