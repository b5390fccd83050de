//go:build linux || darwin

package znode_test

import (
	"fmt"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

const (
	partitionPath = "/app/brokers/topics/orders.created.v1/partitions/11/state"
	providerURL   = "dubbo://10.0.0.1:20880/shop.OrderService?anyhost=true&side=provider"
	footer        = "names are stored URL-encoded"
)

var providerName = url.QueryEscape(providerURL)

func partitionState(leader int) string {
	return fmt.Sprintf(`{"controller_epoch":7,"leader":%d,"version":1,"leader_epoch":12,"isr":[1,2,3]}`, leader)
}

func put(t *testing.T, conn *ops.Conn, path, value string) {
	t.Helper()
	must.Get(conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Parents: true}))(t)
}

// startOnScreen runs a sh command line on an emulated terminal, and prints "exit" and the exit code after it.
func startOnScreen(t *testing.T, servers string, columns int, line string) *screentest.Screen {
	t.Helper()
	zooctl := cmdtest.Command(t.TempDir())
	cmd := exec.Command("sh", "-c", `zooctl() { "$exe" "$@"; }; `+line+`; echo "exit $?"; read -r line`)
	cmd.Env = append(zooctl.Env, "exe="+zooctl.Path, "ZOOCTL_SERVERS="+servers, "ZOOCTL_PAGER=cat", "TERM=xterm", "NO_COLOR=")
	return screentest.Start(t, cmd, columns, 36)
}

// finalScreen returns the screen after a command line has finished.
func finalScreen(t *testing.T, servers, line string) string {
	t.Helper()
	s := startOnScreen(t, servers, 300, line)
	s.Shows("exit ")
	return strings.TrimSpace(s.Text())
}

// maskClock masks the times of events. It removes the line with the date, which appears only at midnight, and
// empty rows at the end.
func maskClock(screen string) string {
	screen = regexp.MustCompile(`── .* ──\n`).ReplaceAllString(screen, "")
	screen = regexp.MustCompile(`\d\d:\d\d:\d\d\.\d{3}`).ReplaceAllString(screen, "99:99:99.999")
	return strings.TrimSpace(screen)
}

func TestWatchScreens(t *testing.T) {
	t.Parallel()
	for name, flag := range map[string]string{"plain": "", "values": "--values", "diff": "--diff"} {
		for _, columns := range []int{80, 160} {
			name := fmt.Sprintf("watch-%s-%d", name, columns)
			t.Run(name, func(t *testing.T) {
				servers := clustertest.Start(t, 1)
				conn := testzk.Dial(t, servers)
				put(t, conn, partitionPath, partitionState(1))
				put(t, conn, "/app/state.json", "{\n  \"state\": \"active\"\n}")
				put(t, conn, "/app/providers", "")

				s := startOnScreen(t, servers, columns, "zooctl watch -r /app /ap --count 5 "+flag)
				s.Shows("does not exist yet")

				// Each change waits for the previous event, so that no events are merged or reordered.
				must.Get(conn.Set(t.Context(), partitionPath, []byte(partitionState(2)), ops.Any))(t)
				s.Shows("partitions")
				must.Get(conn.Set(t.Context(), "/app/state.json", []byte("{\n  \"state\": \"down\"\n}"), ops.Any))(t)
				s.Shows("state.json")
				put(t, conn, "/app/providers/"+providerName, "10.0.0.1")
				s.Shows(footer)
				put(t, conn, "/app/motd", "first line\n\tsecond line\n")
				s.Shows("motd")
				require.NoError(t, conn.Delete(t.Context(), "/app/motd", ops.Any))

				s.Golden(name+".txt", "exit 0", maskClock)
				for _, kind := range []string{palette.Good.Paint("created"), palette.Hint.Paint("changed"), palette.Bad.Paint("deleted")} {
					assert.Contains(t, s.Seen(), kind, "coloured output")
				}
			})
		}
	}
}

func TestGrepScreens(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	put(t, conn, partitionPath, partitionState(1))
	put(t, conn, "/app/notes", "the leader\n"+strings.Repeat("other\n", 10)+"\tanother leader\n")
	put(t, conn, "/app/providers/"+providerName, "leader")

	for _, columns := range []int{80, 160} {
		s := startOnScreen(t, servers, columns, "zooctl grep leader /app")
		s.Golden(fmt.Sprintf("grep-%d.txt", columns), "exit 0", strings.TrimSpace)
	}
}

func TestWatchSaysWhatItIsWatching(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	put(t, testzk.Dial(t, servers), "/a/b", "")

	for args, want := range map[string]string{
		"/a":                  "zooctl: watching /a\n",
		"-r /a /a/b":          "zooctl: watching /a and /a/b recursively\n",
		"/a/b '/a/*' '/**/b'": "zooctl: watching /a/b, /a/* and /**/b\n",
		"/x -- true":          "zooctl: watching /x\nzooctl: /x does not exist yet\n",
		"'/a/x*'":             "zooctl: watching /a/x*\nzooctl: no znode matches /a/x* yet\n",
		"/a /1 /2 /3 /4 /5":   "zooctl: watching /a, /1, /2, /3 and 2 other paths\nzooctl: /1, /2, /3, /4 and /5 do not exist yet\n",
		"/x --quiet":          "",
		"/x -o json":          "",
		"/x | cat":            "",
	} {
		assert.Equal(t, want+"exit 0", finalScreen(t, servers, "zooctl watch --for 1ms "+args), "screen of watch %s", args)
	}
}

func TestEncodedNamesLookTheSameInEveryCommand(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	put(t, conn, "/p/"+providerName, "value")
	put(t, conn, "/plain/100%25", "value")
	put(t, conn, "/empty", "")

	for _, command := range []string{
		"ls @", "ls -l @", "ls -R @", "tree @", "find @", "grep value @", "grep -l value @", "grep -c value @",
		"get '@/*'", "stat '@/*'", "du @", "count '@/*'", "diff /empty @", "rm -r @ --dry-run", "cp @ /copy --dry-run",
		"watch -r @ --initial --count 2", "acl get '@/*'", "acl set -r @ world:anyone:ra --dry-run",
	} {
		line := "zooctl " + strings.ReplaceAll(command, "@", "/p")
		screen := finalScreen(t, servers, line)
		assert.Contains(t, screen, providerURL, "screen of %s", line)
		assert.Equal(t, 1, strings.Count(screen, footer), "footers of %s:\n%s", line, screen)

		for _, line := range []string{line + " -o wide", line + " | cat"} {
			screen := finalScreen(t, servers, line)
			assert.NotContains(t, screen, "dubbo://", "screen of %s", line)
			assert.NotContains(t, screen, footer, "screen of %s", line)
		}

		line = "zooctl " + strings.ReplaceAll(command, "@", "/plain")
		assert.NotContains(t, finalScreen(t, servers, line), footer, "screen of %s", line)
	}

	// Each screen has its own journal, so it writes before it runs undo.
	for _, command := range []string{"undo --dry-run", "undo show 1"} {
		screen := finalScreen(t, servers, "zooctl set /p/"+providerName+" $$ && zooctl "+command)
		assert.Contains(t, screen, providerURL, "screen of %s", command)
	}
	assert.Contains(t, finalScreen(t, servers, "zooctl acl why /p/"+providerName), providerURL, "screen of acl why")

	// The footer's advice must work.
	assert.Contains(t, finalScreen(t, servers, "zooctl find /p --name '*10.0.0.1%3A20880%2Fshop*'"), providerURL, "result of find")
}
