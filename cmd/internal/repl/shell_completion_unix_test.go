//go:build linux || darwin

package repl_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// shellOn starts the shell on an emulated terminal, with a new home directory.
func shellOn(t *testing.T, servers string, args ...string) *screentest.Screen {
	t.Helper()
	return shellIn(t, t.TempDir(), append([]string{"-z", servers, "shell"}, args...)...)
}

// shellIn starts zooctl on an emulated terminal with the given home directory, and waits for the prompt.
func shellIn(t *testing.T, home string, args ...string) *screentest.Screen {
	t.Helper()
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = cmdtest.Env(home)
	w := screentest.Start(t, cmd, 80, 24)
	w.Shows(" />")
	return w
}

func TestTabCompletesZkCliCommands(t *testing.T) {
	t.Parallel()
	w := shellOn(t, clustertest.Start(t, 1))
	for begun, whole := range map[string]string{"getAc": "getAcl", "getAl": "getAllChildrenNumber", "addW": "addWatch", "deletea": "deleteall", "setq": "setquota"} {
		w.Send("\x15" + begun + "\t")
		w.Shows("> " + whole)
	}
}

func TestCompletionMenuUpdatesWhenAnotherClientCreatesOrDeletesZnodes(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/app/one", "/app/other/child")
	w := shellOn(t, servers)

	w.Send("get /app/o")
	w.Shows("0 B, 1 child")

	cmdtest.Create(t, conn, "/app/over")
	w.Shows("/app/over")
	require.NoError(t, conn.Delete(t.Context(), "/app/over", ops.Any))
	w.Hides("/app/over")

	w.Send("t")
	w.Shows("get /app/ot")
	w.Shows("0 B, 1 child")
	w.Send("\t") // the only match has a child, so Tab appends a slash
	w.Shows("get /app/other/\n")
	described := regexp.MustCompile(`/app/other/child +0 B`) // Tab appends a space only once the znode is known to be a leaf
	w.Until("the child's description", func() bool { return described.MatchString(w.Text()) })

	w.Send("/chi\t")
	w.Shows("> get /app/other/child\n")
	w.Send("x") // type a character to make the space that Tab appended visible
	w.Shows("> get /app/other/child x\n")

	w.Send("\x03exit\r")
	w.Ends()
}

// The test completes a path below a znode with 50,000 children. The menu must show the number of matches, and must find
// children both by prefix and by fuzzy matching.
func TestCompletionMenuFiltersFiftyThousandChildren(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	cmdtest.Create(t, conn, "/big")

	const children, batch = 50000, 1000
	for i := 0; i < children; i += batch {
		var all []wire.MultiOp
		for j := range batch {
			all = append(all, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("/big/node-%05d", i+j), ACL: wire.WorldACL()}})
		}
		must.Get(conn.Multi(t.Context(), all))(t)
	}

	w := shellOn(t, servers)
	w.Send("get /big/n")
	w.Shows("1-72 of 50000")
	w.Send("\t")
	w.Shows("get /big/node-\n")

	w.Send("1234")
	w.Shows("1-10 of 10")

	w.Send("\x7f\x7f\x7f\x7f\x7f\x7f\x7f\x7f\x7f49999")
	w.Shows("get /big/49999\n")
	w.Shows("/big/node-49999")
	w.Send("\t")
	w.Shows("get /big/node-49999\n")

	w.Send("\x03wtch")
	w.Shows("> wtch\n")
	w.Shows(" watch ")

	w.Send("\x03exit\r")
	w.Ends()
}

// Although the completion menu omits a long parent path, selecting an entry must insert the full path.
func TestCompletionMenuShowsOnlyChildNamesIfParentPathIsLong(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	const parent = "/applications/production/payment-service"
	cmdtest.Create(t, testzk.Dial(t, servers), parent+"/endpoints", parent+"/errors/latest")

	cmd := exec.Command(os.Args[0], "-z", servers, "shell")
	cmd.Env = cmdtest.Env(t.TempDir())
	w := screentest.Start(t, cmd, 50, 16)
	w.Shows(" />")

	w.Send("ls " + parent + "/e")
	w.Shows(" endpoints ")
	w.Shows(" errors ")
	w.Send(down + down + "\r\r")
	w.Shows("\nlatest\n")

	w.Send("exit\r")
	w.Ends()
}

// TestCompletionMenuSuggestsFlagsAndLocalFiles checks that a command's own flags precede the global flags, and that
// file arguments are completed.
func TestCompletionMenuSuggestsFlagsAndLocalFiles(t *testing.T) {
	home, err := os.MkdirTemp("/tmp", "zs-") // a path from t.TempDir would not fit on one terminal row
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	cmdtest.WriteFile(t, filepath.Join(home, "lines", "first.txt"), "create /sourced\n")
	w := shellIn(t, home, "-z", clustertest.Start(t, 1), "shell")

	w.Send("mkdir -") // mkdir has few flags, so the completion menu has room for a global flag
	w.Shows(" --parents ")
	w.Shows(" --auth ")
	assert.Regexp(t, `(?s)--parents.*--auth`, w.Text(), "mkdir's own flags must come first")

	w.Send("\x03source " + home + "/li")
	w.Shows("/lines\n")
	w.Send("\t")
	w.Shows("/lines/first.txt")
	w.Send("\t\r")
	w.Shows("\n/sourced\n")

	w.Send("exit\r")
	w.Ends()
}

// Tab must complete arguments after a pipe, file names after a redirection, and the IDs of background jobs.
func TestTabCompletesAfterPipeOrRedirection(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/app/config")
	home := t.TempDir()
	cmdtest.WriteFile(t, filepath.Join(home, "saved.txt"), "")
	w := shellIn(t, home, "-z", servers, "shell")

	w.Send("get /x | tr a b | set /app/c\t")
	w.Shows("| set /app/config")

	w.Send("\x15get /x > ~/sa\t")
	w.Shows("> ~/saved.txt")

	w.Send("\x15find /app -maxd\t")
	w.Shows("find /app -maxdepth")

	w.Send("\x15mkdir -")
	w.Shows(" -p, ") // the menu shows the short flag -p next to --parents

	w.Send("\x15wait /never &\r")
	w.Shows("[1]")
	w.Send("kill \t")
	w.Shows("kill %1")
}

// A double-width character such as 日 does not fit into the last column, so the terminal moves it to the next row.
func TestShellWrapsLineOfWideCharacters(t *testing.T) {
	t.Parallel()
	w := shellOn(t, testzk.First(clustertest.Start(t, 1)))
	w.Send("pwd\r")
	w.Shows("pwd\n")
	prompt, _, _ := strings.Cut(w.Text(), "pwd")
	w.Shows("pwd\n/\n" + strings.TrimSpace(prompt)) // keys sent before the prompt would be echoed twice

	text := strings.Repeat("x", 79-len(prompt)) + strings.Repeat("日", 40) // 40 wide characters fill the second row exactly
	w.Send(text)
	w.Shows("x\n" + strings.Repeat("日", 40) + "\n")

	w.Send("\x01ab")
	w.Shows("pwd\n/\n" + prompt + "abxxx")

	w.Send("\x05\x02é")
	w.Shows("日é\n日\n")

	w.Send("\x05\x15pwd\r")
	w.Shows("pwd\n/\n" + prompt + "pwd\n/\n")
}

// The keys after each Tab are sent at once, so they must wait for the completion.
func TestTabCompletesAfterWildcard(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/topics/a/partitions/0/state", "/topics/b/partitions/0/state", "/topics/b/x [1]", "/odd/[a]/inside/deep", "/odd/a/sibling/decoy")
	w := shellOn(t, servers)

	for _, c := range []struct{ keys, want string }{
		{"ls -d /topics/*/pa\t*/s\t", "/topics/b/partitions/0/state"},
		{"ls -d '/topics/*/pa\t", "/topics/b/partitions"},
		{"ls -d /topics/*/x\t", "/topics/b/x [1]"},
		{"ls -d /odd/[a]/i\t", "/odd/[a]/inside"},
		{"ls -d -o text /topics/**/st\t", "/topics/b/partitions/0/state"},
		{"create /topics/a/fresh\rls -d /topics/*/f\t", "/topics/a/fresh"},
		{"cd /topics\rls -d */fr\t", "/topics/a/fresh"},
		{"cd /odd/[a]\rls -d */de\t", "/odd/[a]/inside/deep"},
	} {
		w.Send(c.keys + " | sed 's/.*/(&)/'\r")
		w.Shows("(" + c.want + ")")
		w.Send("clear\r")
		w.Hides("(" + c.want + ")")
	}
}

// A pattern has many targets, and its sample may lack the name that the user has typed.
func TestTabDoesNotReplaceANameAfterAWildcard(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	cmdtest.Create(t, testzk.Dial(t, servers), "/topics/a/hold", "/topics/a/x*", "/topics/a/xy")
	w := shellOn(t, servers)

	for _, c := range []struct{ keys, want string }{
		{"exists /topics/a/old\t", "/topics/a/hold"},
		{"ls -d /topics/*/old\t", "/topics/*/old: no such znode"},
		{"ls -d /topics/*/x*\t", "/topics/a/xy"},
	} {
		w.Send(c.keys + "\r")
		w.Shows(c.want)
		w.Send("clear\r")
		w.Hides(c.want)
	}
}

func TestTabCompletesFields(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	value := []byte(`{"port":9092,"config":{"retention.ms":"week"},"servers":[{"host":"alpha"}]}`)
	must.Get(testzk.Dial(t, servers).Create(t.Context(), "/ids/1", value, ops.CreateOptions{Parents: true}))(t)
	w := shellOn(t, servers)

	for _, c := range []struct{ keys, want string }{
		{"get /ids/1 --field .p\t", "9092"},
		{"get /ids/* --field=.p\t", "9092"},
		{"get /ids/1 -o text --field .c\t.\t", "week"},
		{"get /ids/1 --field '.config.\"r\t", "week"},
		{"get /ids/1 --field .s\t[\t.\t", "alpha"},
		{"get --field  /ids/1" + strings.Repeat("\x02", len(" /ids/1")) + ".p\t", "9092"},
		{"update /ids/1 --field .p\t1234\rget /ids/1 --field .port", "1234"},
		{"update /ids/1 --field .po=\t5678\rget /ids/1 --field .po", "5678"},
		{"update /ids/1 --field .fresh=new\rget /ids/1 --field .f\t", "new"},
	} {
		w.Send(c.keys + "\r")
		w.Shows("\n" + c.want + "\n")
		w.Send("clear\r")
		w.Hides("\n" + c.want + "\n")
	}
}
