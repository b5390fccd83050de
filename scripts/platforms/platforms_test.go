package platforms

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain lets the test binary also act as zooctl, or as a helper program when it is called with "as NAME".
func TestMain(m *testing.M) {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	switch {
	case len(os.Args) > 2 && os.Args[1] == "as":
		os.Exit(runHelper(os.Args[2], os.Args[3:]))
	case os.Getenv("ZOOCTL_TEST_MAIN") != "":
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(m.Run())
}

var self, _ = os.Executable()

func runHelper(name string, args []string) int {
	switch name {
	case "echo":
		json.NewEncoder(os.Stdout).Encode(args)
		return 7
	case "upper":
		text, _ := io.ReadAll(os.Stdin)
		fmt.Print(strings.ToUpper(string(text)))
	case "editor":
		if os.WriteFile(args[0], []byte("edited"), 0o600) != nil {
			return 1
		}
	case "sleeper":
		fmt.Println(os.Getpid())
		time.Sleep(time.Hour)
	case "leaver": // exits while its child process keeps running
		sleeper := exec.Command(self, "as", "sleeper")
		sleeper.Start()
		fmt.Println(sleeper.Process.Pid)
	case "survivor": // disrupts the leader, prints the servers' PIDs and its own, and sleeps
		for _, line := range []string{"create /a kept", "cluster kill leader", "set /a still", "cluster pause leader"} {
			if out, err := exec.Command(self, strings.Fields(line)...).CombinedOutput(); err != nil {
				fmt.Printf("%s: %v: %q\n", line, err, out)
				return 1
			}
		}

		all, _ := localcluster.List(context.Background())
		for _, n := range all[0].Nodes {
			if n.PID != 0 {
				fmt.Print(n.PID, " ")
			}
		}
		return runHelper("sleeper", nil)
	}
	return 0
}

// user is a test fixture that runs zooctl with its own home directory and temporary directory. If the "servers" field
// is set, zooctl connects to those servers.
type user struct {
	*testing.T
	home, servers string
}

func newUser(t *testing.T, servers int) user {
	testkind.SkipIfShort(t)
	t.Parallel()
	u := user{T: t, home: t.TempDir()}
	if servers > 0 {
		u.servers = clustertest.Start(t, servers)
	}
	return u
}

func (u user) command(args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(u.Context(), testwait.Timeout)
	u.Cleanup(cancel)
	c := exec.CommandContext(ctx, self, args...)
	c.Dir = u.home
	c.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=yes", "ZOOCTL_SERVERS="+u.servers, "MSYSTEM=")
	for _, name := range []string{"HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME", "TMPDIR", "TMP"} {
		c.Env = append(c.Env, name+"="+u.home)
	}
	return c
}

// run runs zooctl, checks its exit code and returns its stdout. For a nonzero exit code, it appends stderr.
func (u user) run(status int, input string, args ...string) string {
	u.Helper()
	c := u.command(args...)
	var stderr strings.Builder
	c.Stdin, c.Stderr = strings.NewReader(input), &stderr

	out, err := c.Output()
	if c.ProcessState.ExitCode() != status {
		u.Fatalf("%q: %v, want status %d\n%s%s", args, err, status, out, &stderr)
	}
	if status != 0 {
		return string(out) + stderr.String()
	}
	return string(out)
}

// firstLine starts zooctl, reads one line from its stdout, and then closes the pipe.
func (u user) firstLine(args ...string) (*exec.Cmd, string) {
	u.Helper()
	c := u.command(args...)
	out, _ := c.StdoutPipe()
	require.NoError(u, c.Start())
	line, _ := bufio.NewReader(out).ReadString('\n')
	out.Close()
	return c, line
}

func (u user) assertContains(got, want string) {
	u.Helper()
	assert.Contains(u, got, want, "output of zooctl")
}

func (u user) write(name, text string) {
	u.Helper()
	require.NoError(u, os.WriteFile(filepath.Join(u.home, name), []byte(text), 0o700))
}

func (u user) awaitExit(pids string) {
	u.Helper()
	for word := range strings.FieldsSeq(pids) {
		pid, err := strconv.Atoi(word)
		require.NoError(u, err, "parse the PIDs %q", pids)
		testwait.Until(u.T, "process "+word+" exits", func() bool { return !testproc.IsAlive(pid) })
	}
}

func (u user) awaitNoFiles() {
	u.Helper()
	testwait.Until(u.T, "the cluster's files are removed", func() bool {
		listed, _ := os.ReadDir(filepath.Join(u.home, "zooctl", "clusters"))
		temporary, _ := filepath.Glob(filepath.Join(u.home, "zooctl-*"))
		return len(listed)+len(temporary) == 0
	})
}

// "zooctl demo" must serve reads after its leader is killed, and must remove its files when it exits.
func TestPlatform_DemoClusterSurvivesLeaderFailure(t *testing.T) {
	u := newUser(t, 0)
	u.assertContains(u.run(0, "create /a hello\r\ncluster kill leader\r\nget /a\r\n", "demo"), "hello")
	u.awaitNoFiles()
}

func TestPlatform_TemporaryClusterIsRemovedWhenZooctlIsKilled(t *testing.T) {
	u := newUser(t, 0)
	c, pids := u.firstLine("cluster", "run", "-n", "3", "--", self, "as", "survivor")
	if len(strings.Fields(pids)) != 3 {
		t.Fatalf("want two servers and the command, got %q", pids)
	}
	supervisor, _ := strconv.Atoi(strings.Fields(pids)[0])
	pids += " " + strconv.Itoa(testproc.Parent(t, supervisor))

	c.Process.Kill()
	c.Wait()
	u.awaitExit(pids)
	u.awaitNoFiles()
}

// The command run by "zooctl proxy" starts a subprocess and exits. zooctl must terminate that subprocess.
func TestPlatform_SubprocessIsTerminatedIfItOutlivesWrappedCommand(t *testing.T) {
	u := newUser(t, 1)
	pid, _ := strconv.Atoi(strings.TrimSpace(u.run(0, "", "proxy", "--", self, "as", "leaver")))
	require.NotZero(t, pid, "PID that the command printed")
	u.awaitExit(strconv.Itoa(pid))
}

func TestPlatform_ServerKeepsItsDataWhenKilled(t *testing.T) {
	u := newUser(t, 0)
	port, err := testport.Reserve()
	require.NoError(t, err)
	u.servers = fmt.Sprint("127.0.0.1:", port)
	u.write("zoo.cfg", asPowerShell(fmt.Sprintf("dataDir=data\nclientPort=%d\nadmin.enableServer=false\n", port)))

	for _, line := range []string{"create /a", "set /a kept"} {
		server := u.command("server", "--config", "zoo.cfg")
		require.NoError(t, server.Start())
		u.run(0, "", "wait", "/", "-w", "1m")
		u.run(0, "", strings.Fields(line)...)
		server.Process.Kill()
		server.Wait()
	}
}

func TestPlatform_WatchExitsWhenStdoutIsClosed(t *testing.T) {
	u := newUser(t, 1)
	u.run(0, "", "create", "/a")
	c, _ := u.firstLine("watch", "/a", "--initial")
	err := c.Wait()
	assert.Equal(t, 141, c.ProcessState.ExitCode(), "exit code of watch after its stdout was closed (%v)", err)
}

// The test covers the "edit", "find" and "watch" commands.
func TestPlatform_CommandsCanRunExternalPrograms(t *testing.T) {
	u := newUser(t, 1)
	const path = "/a b&c"
	u.run(0, "", "create", path, "one")

	edit := u.command("edit", path)
	edit.Env = append(edit.Env, `VISUAL="`+self+`" as editor`)
	if output, err := edit.CombinedOutput(); err != nil {
		t.Fatalf("zooctl edit: %v: %s", err, output)
	}

	u.assertContains(u.run(0, "", "find", path, "--", self, "as", "upper"), "EDITED")
	u.assertContains(u.run(0, "", "watch", path, "--initial", "--count", "1", "--", self, "as", "upper"), "/A B")

	watch, pid := u.firstLine("watch", path, "--initial", "--", self, "as", "sleeper")
	u.assertContains(pid, "\n")
	watch.Process.Kill()
	watch.Wait()
	u.awaitExit(pid)
}

func TestPlatform_ShellRedirectsOutputToFilesAndPipesItToPrograms(t *testing.T) {
	u := newUser(t, 1)
	upper := `"` + self + `" as upper`
	lines := "create /a one\nget /a > 'an out.txt'\nget /a >> 'an out.txt'\nget /a | " + upper + " | " + upper + " | set /a -\nget /a | " + upper + "\nget /a\n"
	out := u.run(0, lines, "shell")
	assert.Equal(t, 2, strings.Count(out, "ONE"), "occurrences of ONE in the shell's output %q", out)
	text, _ := os.ReadFile(filepath.Join(u.home, "an out.txt"))
	u.assertContains(string(text), "oneone")
}

// asPowerShell encodes text as Windows PowerShell's > operator does: UTF-16 with a byte order mark and CRLF.
func asPowerShell(text string) string {
	text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	return text
}

func TestPlatform_CommandsAcceptUTF16FilesWrittenByPowerShell(t *testing.T) {
	u := newUser(t, 1)
	u.run(0, "", "create", "/a", "grün\nblau")

	for _, format := range []string{"yaml", "json"} {
		name := "saved." + format
		u.write(name, asPowerShell(u.run(0, "", "export", "/a", "-o", format)))
		u.run(0, "", "import", name, "/"+format)
		u.assertContains(u.run(0, "", "get", "/"+format), "grün\nblau")
		u.run(0, "", "diff", "@"+name, "/a")
	}

	u.write("lines", asPowerShell("create /b grün\n"))
	u.run(0, "", "txn", "lines")
	u.assertContains(u.run(0, asPowerShell("get /b\n"), "shell"), "grün")
	output, _ := u.command("set", "/b", "--file", "lines").CombinedOutput()
	u.assertContains(string(output), "UTF-16")
}
