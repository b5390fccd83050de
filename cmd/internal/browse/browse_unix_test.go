//go:build linux || darwin

package browse_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// browse starts "zooctl browse" in a terminal of the given size. The "settings" argument is YAML to append to the
// connection context in the configuration file, such as ", read_only: true".
func browse(t *testing.T, columns, rows int, servers, settings string, args ...string) *screentest.Screen {
	t.Helper()
	return browseOn(t, "xterm-256color", columns, rows, servers, settings, args...)
}

func browseOn(t *testing.T, term string, columns, rows int, servers, settings string, args ...string) *screentest.Screen {
	t.Helper()
	cmd := exec.Command(os.Args[0], append([]string{"--context", "test", "browse"}, args...)...)
	cmd.Env = environ(t, term, servers, settings)
	return screentest.Start(t, cmd, columns, rows)
}

// environ returns environment variables that point to a new home directory. The directory contains a fake editor and a
// configuration file with a connection context, "test", for the given servers.
func environ(t *testing.T, term, servers, settings string) []string {
	t.Helper()
	home := t.TempDir()
	dir := filepath.Join(home, ".config", "zooctl")
	require.NoError(t, os.MkdirAll(dir, 0o700))
	text := fmt.Sprintf("contexts:\n  test: {servers: ['%s']%s}\n", strings.ReplaceAll(servers, ",", "', '"), settings)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(text), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(home, "editor"), []byte("echo edited > \"$1\"\n"), 0o600))

	return append(os.Environ(), "HOME="+home, "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "TERM="+term,
		"VISUAL=", "EDITOR=sh "+filepath.Join(home, "editor"), "ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0", "TZ=UTC")
}

func createZnodes(t *testing.T, conn *ops.Conn, values map[string]string) {
	t.Helper()
	for path, value := range values {
		must.Get(conn.Create(t.Context(), path, []byte(value), ops.CreateOptions{Parents: true}))(t)
	}
}

// TestBrowseScreensMatchGoldenFiles compares the screen with golden files at three sizes. The data includes wide
// characters and terminal escape sequences.
func TestBrowseScreensMatchGoldenFiles(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{
		"/app/config": `{"replicas":3,"image":"web:1.4","greeting":"\u4f60\u597d"}`,
		"/app/evil":   "\x1b[2J\x1b]0;title\a\x00\nsecond line",
		"/app/jobs/1": "first", "/app/jobs/2": "second", "/app/日本語": "wide", "/empty": "",
	})
	must.Get(conn.Create(t.Context(), "/app/worker", []byte("host:1"), ops.CreateOptions{Ephemeral: true}))(t)

	for _, size := range []struct{ columns, rows int }{{80, 24}, {200, 50}, {40, 10}} {
		name := fmt.Sprintf("%dx%d", size.columns, size.rows)
		t.Run(name, func(t *testing.T) {
			s := browse(t, size.columns, size.rows, servers, "", "/app/evil")
			s.Golden(name+"-tree", "2 children")

			s.Send("\r")
			s.Golden(name+"-value", "Esc back")
			s.Send("\x1b")
			s.Shows("q quit")

			s.Send("?")
			s.Golden(name+"-help", "Esc back")
			s.Send("qq")
			assert.Equal(t, 0, s.Ends(), "exit code")
		})
	}
}

func TestBrowseShowsChangesByOtherClients(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/config": "before"})

	s := browse(t, 80, 24, servers, "", "/app/config")
	s.Shows("before")

	must.Get(conn.Set(t.Context(), "/app/config", []byte("after"), ops.Any))(t)
	s.Shows("after")

	createZnodes(t, conn, map[string]string{"/app/new": ""})
	s.Shows("new")
	s.Send("j")
	s.Shows("│ /app/new")

	require.NoError(t, conn.Delete(t.Context(), "/app/new", ops.Any))
	s.Hides("new")
	s.Shows("│ /zookeeper") // the selection moves to the next znode

	s.Send("\x03")
	s.Ends()
}

// The browser reads an expanded znode between its deletion and its recreation, but the parent's listing never misses it.
func TestBrowseFollowsAnExpandedZnodeThatIsRecreated(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/earlier": ""})

	var isMissing atomic.Bool
	proxy := faultproxy.New(t, testzk.First(servers), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetChildren2 && r.Path == "/app" && isMissing.Swap(false) {
			return faultproxy.Fate{Code: wire.CodeNoNode}
		}
		return faultproxy.Fate{}
	}})
	s := browse(t, 80, 24, proxy.Addr, "", "/app")
	s.Shows("earlier")

	isMissing.Store(true)
	must.Get(conn.Multi(t.Context(), []wire.MultiOp{
		ops.DeleteOp("/app/earlier", ops.Any),
		ops.DeleteOp("/app", ops.Any),
		ops.CreateOp("/app", nil, ops.CreateOptions{}),
		ops.CreateOp("/app/later", nil, ops.CreateOptions{}),
	}))(t)
	s.Shows("later")
	s.Hides("earlier")
	assert.False(t, isMissing.Load(), "the browser has not found the znode missing")

	s.Send("\x03")
	s.Ends()
}

func TestBrowseCanDeleteRestoreEditAndCopyZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/config/deep": "", "/text": "original"})
	s := browse(t, 80, 24, servers, "", "/app")
	s.Shows("▸ config") // browse expands the znode given on the command line

	s.Send("d")
	s.Shows("rm deletes /app (3 znodes) from context test. Go on? [y/N]")
	s.Send("n\r")
	s.Shows("rm: not confirmed")
	s.Hides("under way")
	assert.NotContains(t, s.Text(), "hint:", "screen after declining")

	s.Send("d")
	s.Shows("Go on?")
	s.Send("y\r")
	s.Hides("app")
	s.Shows("│ /text")
	s.Shows("original")
	s.Hides("under way")

	s.Send("u")
	s.Shows("Take back 'rm /app'? [y/N]")
	s.Send("y\r")
	s.Shows("▸ app")
	s.Hides("under way")

	s.Send("e")
	s.Shows("edited")

	s.Send("c\x15/copies/text\r")
	s.Shows("created 1,")
	s.Hides("under way")

	s.Send("q")
	s.Ends()
	assertValue(t, conn, "/copies/text", "edited")
	assertValue(t, conn, "/text", "edited")
}

func assertValue(t *testing.T, conn *ops.Conn, path, want string) {
	t.Helper()
	data, _, err := conn.Get(t.Context(), path)
	require.NoError(t, err)
	assert.Equal(t, want, string(data), "value of %s", path)
}

func TestEnterKeyExpandsZnodeThatHasChildrenButNoValue(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/app/inner": ""})
	s := browse(t, 80, 24, servers, "")
	s.Shows("▸ app")
	s.Shows("1 child")

	s.Send("j\r")
	s.Shows("▾ app")
	s.Shows("inner")
}

func TestBrowseAcceptsRelativePathsWhenCreatingAndCopyingZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/app/config": "x"})
	s := browse(t, 80, 24, servers, "", "/app/config")
	s.Shows("world:anyone:cdrwa")

	s.Send("acancelled\r\x03aport\r-1\r")
	s.Shows("│ /app/config/port") // the new znode is selected
	s.Hides("under way")

	s.Send("hc\x15backup\r")
	s.Shows("created 2,")
	assertValue(t, conn, "/app/backup/port", "-1")
}

func TestBrowseDecodesURLEncodedNames(t *testing.T) {
	servers := clustertest.Start(t, 1)
	name := "/dubbo%3A%2F%2Fhost%2F" + strings.Repeat("a", 250) + "%3Fside%3Dprovider"
	createZnodes(t, testzk.Dial(t, servers), map[string]string{name: ""})
	s := browse(t, 80, 24, servers, "", name)
	s.Shows("  dubbo://host/a…side=provider 0 B")
	s.Send("\r")
	s.Shows("?side=provider\nstored as /dubbo%3A")
}

// The "y" key must copy the znode's value, unless the value is too long. The "Y" key must copy the znode's path.
func TestBrowseCopiesValueOrPathToClipboard(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/long": strings.Repeat("x", 70_001), "/text": "line 1\nline 2"})
	s := browse(t, 80, 24, servers, "", "/text")
	s.Shows("│ line 2")

	for _, k := range []struct{ key, says, copied string }{
		{"y", "the value of /text is on the clipboard", "line 1\nline 2"},
		{"Y", "the path of /text is on the clipboard", "/text"},
	} {
		s.Send(k.key)
		s.Shows(k.says)
		s.Until("the clipboard", func() bool {
			return strings.Contains(s.Seen(), "\x1b]52;c;"+base64.StdEncoding.EncodeToString([]byte(k.copied))+"\a")
		})
	}

	s.Send("k")
	s.Shows("│ xxx")
	s.Send("y")
	s.Shows("the value is too long for the clipboard: 70.0 kB")

	s.Send("q")
	s.Ends()
}

// TestCtrlZSuspendsBrowse checks that suspending restores the terminal settings, and that fg shows current data.
func TestCtrlZSuspendsBrowse(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/text": "before"})

	cmd := exec.Command("bash", "--norc", "--noprofile", "-i")
	cmd.Env = append(environ(t, "xterm-256color", servers, ""), "zooctl="+os.Args[0], "PS1=ready> ")
	s := screentest.Start(t, cmd, 80, 24)
	s.Shows("ready>")

	s.Send("stty -a > $HOME/before; $zooctl --context test browse /text\r")
	s.Shows("│ before")

	s.Send("\x1a")
	s.Shows("Stopped")
	s.Hides("│ before")
	s.Send("stty -a | cmp - $HOME/before && echo same as before\r")
	s.Shows("\nsame as before")

	must.Get(conn.Set(t.Context(), "/text", []byte("after"), ops.Any))(t)
	s.Send("fg\r")
	s.Shows("│ after")

	s.Send("q")
	s.Shows("ready>")
	s.Send("exit\r")
	assert.Equal(t, 0, s.Ends(), "exit code")
}

func TestBrowseSurvivesCtrlZWithoutJobControl(t *testing.T) {
	servers := clustertest.Start(t, 1)
	s := browse(t, 80, 24, servers, "")
	s.Shows("▸ zookeeper")

	s.Send("\x1a")
	s.Until("the switch back to the main screen", func() bool { return strings.Contains(s.Seen(), "\x1b[?1049l") })

	s.Send("j")
	s.Shows("│ /zookeeper")
	s.Send("q")
	s.Ends()
}

// "zooctl browse" must ask before writing if the connection context has "protected: true", and must refuse to write if
// the context has "read_only: true".
func TestBrowseConfirmsOrRefusesWritesIfProfileRestrictsThem(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/text": "original"})

	s := browse(t, 80, 24, servers, ", protected: true", "/text")
	s.Shows("test (protected)")
	assert.Regexp(t, `[\[;]31[0-9;]*m test`, s.Seen(), "the heading must be red")
	s.Shows("original")
	s.Send("e")
	s.Shows("edit writes to the protected context test. Go on? [y/N]")
	s.Send("\r")
	s.Shows("Press Enter")
	s.Send("\r")
	s.Shows("q quit")
	s.Send("q")
	s.Ends()

	s = browse(t, 80, 24, servers, ", read_only: true", "/text")
	s.Shows("original")
	for _, key := range []string{"e", "d"} {
		s.Send(key)
		s.Shows("the connection is read-only")
		s.Send("k")
		s.Hides("connection is")
		s.Hides("under way")
	}
	s.Send("q")
	s.Ends()
	assertValue(t, conn, "/text", "original")
}

func TestSearchFindsZnodesInCollapsedSubtrees(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/a/b/Needle-1": "found", "/c/needle-2": "as well", "/d": ""})
	s := browse(t, 80, 24, servers, "")
	s.Shows("1 child")

	s.Send("/needle\r")
	s.Shows(`match 1 of 2 for "needle"`)
	s.Shows("│ /a/b/Needle-1")
	s.Shows("│ found")
	s.Send("n")
	s.Shows("│ /c/needle-2")

	s.Send("/none\r")
	s.Shows(`no match for "none"`)
	s.Send("q")
	s.Ends()
}

// "zooctl browse" must be usable in a window of three rows. It must refuse to start on a terminal that cannot move the
// cursor (TERM=dumb).
func TestBrowseRunsInTinyWindow(t *testing.T) {
	servers := clustertest.Start(t, 1)
	createZnodes(t, testzk.Dial(t, servers), map[string]string{"/app": "", "/text": ""})
	s := browse(t, 40, 3, servers, "", "/text")
	s.Shows("▾ /")
	s.Shows("text ")

	s.Send("d")
	s.Shows("Go on? [y/N]")
	s.Send("\x1b")
	s.Shows("not confirmed")
	s.Send("j") // dismiss the message, which covers the command's status
	s.Hides("not confirmed")
	s.Hides("under way")

	s.Resize(1, 5)
	s.Send("kq")
	s.Ends()

	s = browseOn(t, "dumb", 80, 24, servers, "")
	s.Shows("this terminal cannot move the cursor")
	assert.Equal(t, 64, s.Ends(), "exit code")
}

// TestBrowseRespondsToKeysWhileServerIsPaused scrolls through 100,000 children while the server is paused. The browser
// must recover when the server resumes, and must restore the terminal on SIGTERM.
func TestBrowseRespondsToKeysWhileServerIsPaused(t *testing.T) {
	testkind.Slow(t)
	zk := clustertest.New(t, clustertest.Size(1))
	conn := zk.Connect()
	must.Get(conn.Create(t.Context(), "/many", nil, ops.CreateOptions{}))(t)
	const children, batch = 100_000, 5000
	for first := 0; first < children; first += batch {
		var all []wire.MultiOp
		for i := range batch {
			all = append(all, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("/many/%06d", first+i), ACL: wire.WorldACL()}})
		}
		must.Get(conn.Multi(t.Context(), all))(t)
	}

	s := browse(t, 80, 24, zk.Servers(), "", "/many/000000")
	s.Shows("3 of 100003")
	s.Shows("│ /many/000000")

	zk.Pause("1")
	s.Send("G")
	s.Shows("100003 of 100003")
	s.Send("k")
	s.Shows("│ /many/099999")
	s.Shows("no answer for")

	zk.Heal()
	s.Hides("no answer for")
	s.Shows("mzxid")

	require.NoError(t, s.Cmd.Process.Signal(syscall.SIGTERM))
	assert.Equal(t, 128+int(syscall.SIGTERM), s.Ends(), "exit code")
	s.Until("the switch back to the main screen", func() bool { return strings.Contains(s.Seen(), "\x1b[?1049l") })
}

func TestBrowseMarksUnreadableZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/secret/inner": "hidden"})
	for _, path := range []string{"/secret/inner", "/secret"} {
		must.Get(conn.SetACL(t.Context(), path, []wire.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	}

	s := browse(t, 80, 24, servers, "", "/secret")
	s.Shows("│ not authorized")
	s.Send("l")
	s.Shows("▾ secret not authorized")
	s.Send("q")
	s.Ends()
}

func TestBrowseMarksAnUnreadableRowThatIsNotSelected(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	createZnodes(t, conn, map[string]string{"/hbase/empty": "", "/hbase/tokenauth/keys": ""})
	must.Get(conn.SetACL(t.Context(), "/hbase/tokenauth", []wire.ACL{{Perms: wire.PermAdmin, Scheme: "world", ID: "anyone"}}, ops.Any))(t)

	s := browse(t, 60, 24, servers, "", "/hbase")
	s.Shows("no access")
	s.Shows("0 B")
	assert.Regexp(t, `tokenauth +no access`, s.Text(), "row of the unreadable znode")
	assert.Regexp(t, `empty +0 B`, s.Text(), "row of the empty znode")
}

func TestBrowseRecoversFromSessionExpiry(t *testing.T) {
	testkind.Embedded(t, "Apache ZooKeeper cannot expire a session on request")
	zk := clustertest.New(t, clustertest.Size(1))
	conn := zk.Connect()
	s := browse(t, 80, 24, zk.Servers(), "")
	s.Shows("zookeeper")

	clients, err := conn.Clients(t.Context(), 0)
	require.NoError(t, err)
	for session := range clients {
		if session != conn.SessionID() {
			zk.Expire(session)
		}
	}

	s.Shows("the session was lost")
	createZnodes(t, conn, map[string]string{"/later": ""})
	s.Shows("later")

	s.Send("q")
	s.Ends()
}
