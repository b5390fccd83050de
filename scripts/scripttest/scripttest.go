// Package scripttest (not for other programs) runs testscript files that test zooctl against real servers.
package scripttest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/scripts/internal/eventually"
	"github.com/zooctl/zooctl/shell"
)

// Main runs a package's tests, with two more programs in $PATH: the test binary as zooctl, and eventually.
func Main(m *testing.M) {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	if os.Getenv("ZOOCTL_TEST_MAIN") != "" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	testscript.Main(withEventually{m}, map[string]func(){"zooctl": func() { os.Exit(cmd.Main(wrapInShell(os.Args[1:]))) }})
}

// withEventually installs eventually in the directory that testscript has put first in $PATH, and runs the tests.
type withEventually struct{ m *testing.M }

func (w withEventually) Run() int {
	if err := eventually.Install(filepath.SplitList(os.Getenv("PATH"))[0]); err != nil {
		fmt.Fprintln(os.Stderr, "install eventually:", err)
		return 1
	}
	return w.m.Run()
}

// wrapInShell rewrites zooctl's arguments to run through 'zooctl shell -c' if the script runs in "shell" mode
// (see [Ensemble.Run]). The "shell" and "demo" commands are not rewritten.
func wrapInShell(args []string) []string {
	if os.Getenv("VIA") != "shell" || len(args) == 0 || args[0] == "shell" || args[0] == "demo" {
		return args
	}
	if strings.HasPrefix(args[0], "-") && slices.Contains(args, "shell") { // global flags precede the command
		return args
	}
	return []string{"shell", "-c", shell.Quote(args)}
}

// Run runs script files. In mode "cli", zooctl commands run directly. In mode "shell", they run through
// 'zooctl shell -c', and the working, home and temporary directories have names with spaces and glob
// characters.
//
// $CHROOT is the chroot in $ZOOCTL_SERVERS.
//
// The file names must be unique and end in .txtar. The scripts run in parallel. On the embedded engine, a
// script gets one server unless it contains the line "# servers: 3". On Apache ZooKeeper, a script with the line
// "# ensemble: exclusive" runs alone.
//
// $ZOOCTL_CONNECT_TIMEOUT is long enough for a busy machine, which also makes zooctl retry refused connections.
// A script that needs the default behaviour clears the variable, and can restore it from $LONG_TIMEOUT.
func (e *Ensemble) Run(t *testing.T, mode string, update bool, files []string) {
	t.Helper()
	testscript.Run(t, e.params(t, mode, update, files))
}

func (e *Ensemble) params(t *testing.T, mode string, update bool, files []string) testscript.Params {
	t.Helper()
	samples, err := sampleDir()
	if err != nil {
		t.Fatal(err)
	}

	workRoot, homePattern := "", "zh-"
	if mode == "shell" {
		workRoot, homePattern = awkwardDir(t), awkwardName+"*"
	}

	return testscript.Params{
		WorkdirRoot: workRoot,
		Files:       selectScripts(t, files), UpdateScripts: update, RequireExplicitExec: true, RequireUniqueNames: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": cmdExits, "hide": cmdHide},
		Condition: func(name string) (bool, error) {
			if name == "shell" { // each line goes through 'zooctl shell'
				return mode == name, nil
			}
			return e.condition(name)
		},
		Setup: func(env *testscript.Env) error {
			t, _ := env.T().(testing.TB) // the script's own subtest
			file, err := findScript(env, files)
			if err != nil {
				return err
			}
			script, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			skipIfUnixIsNeeded(env, script)
			if bytes.Contains(script, []byte("DATADIRS")) {
				testinput.Files(t, samples)
			}

			servers := e.acquire(t, testkind.ScriptMarkers(t, file))
			conn, err := ops.Dial(t.Context(), ops.Config{
				Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout,
			})
			if err != nil {
				return err
			}
			t.Cleanup(func() { _ = conn.Close() })
			env.Values[connKey{}] = conn

			root := fmt.Sprintf("/%s-%019d", mode, rand.Int64()) // random, because the Windows clock is too coarse for unique names
			if _, err := conn.Create(t.Context(), root, nil, ops.CreateOptions{}); err != nil {
				return err
			}

			env.Setenv("ENSEMBLE", servers)
			env.Setenv("CHROOT", root)
			env.Setenv("ZOOCTL_SERVERS", servers+root)
			env.Setenv("ZOOCTL_CONNECT_TIMEOUT", testwait.Timeout.String())
			env.Setenv("LONG_TIMEOUT", testwait.Timeout.String())
			env.Setenv("VIA", mode)
			env.Setenv("DATADIRS", samples)
			env.Setenv("ENGINE", e.engine)
			env.Setenv("GORACE", "atexit_sleep_ms=0") // otherwise the race detector delays each process's exit by a second

			reserveNamedPorts(t, env, script)
			killIfStuck(env)
			env.Defer(func() { terminateLeftovers(t, env) })
			return setUpHome(t, env, homePattern)
		},
	}
}

var portVariable = regexp.MustCompile(`\$(PORT\d)\b`)

// reserveNamedPorts sets each of the variables $PORT1 to $PORT9 that a script mentions to a port that no other test
// uses. A script that restarts a cluster needs such ports. zooctl avoids the ports of stopped clusters only within one
// state directory, so another test's cluster can take a port that zooctl has chosen.
func reserveNamedPorts(t testing.TB, env *testscript.Env, script []byte) {
	t.Helper()
	for _, match := range portVariable.FindAllSubmatch(script, -1) {
		if name := string(match[1]); env.Getenv(name) == "" {
			env.Setenv(name, strconv.Itoa(reservePort(t)))
		}
	}
}

// findScript returns the file of the script that env belongs to. During setup, testscript reveals the
// script's name only in the name of the working directory.
func findScript(env *testscript.Env, files []string) (string, error) {
	for _, file := range files {
		if "script-"+strings.TrimSuffix(filepath.Base(file), ".txtar") == filepath.Base(env.WorkDir) {
			return file, nil
		}
	}
	return "", fmt.Errorf("cannot find the script for %s: script names must be unique and end in .txtar", env.WorkDir)
}

// awkwardName exposes quoting bugs. It does not match itself as a glob, and it splits into several words if
// unquoted.
const awkwardName = "z [a] *"

// awkwardDir creates a parent for the scripts' working directories, with awkwardName in its name.
func awkwardDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", awkwardName+"*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// sampleDir returns the path of testdata/datadir, which holds sample Apache ZooKeeper data directories. It
// works from any package directory.
func sampleDir() (string, error) {
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, missing := os.Stat(filepath.Join(dir, "go.mod")); missing == nil {
			break
		}
	}
	return filepath.Join(dir, "testdata", "datadir"), err
}

// condition evaluates a testscript condition. [apache] and [embedded] are true if the ensemble uses that
// server engine. [netns] is true if scripts can create network namespaces.
func (e *Ensemble) condition(name string) (bool, error) {
	if name == "netns" {
		return exec.Command("unshare", "-rn", "ip", "link", "add", "type", "veth").Run() == nil, nil
	}
	if name != "apache" && name != "embedded" {
		return false, fmt.Errorf("unknown condition %q", name)
	}
	return name == e.engine, nil
}

// setUpHome gives a script its own home directory, with a path short enough for a Unix socket. When the
// script finishes, its local clusters are shut down and the directory is removed.
func setUpHome(t testing.TB, env *testscript.Env, pattern string) error {
	home, err := os.MkdirTemp("", pattern)
	if err != nil {
		return err
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })

	env.Setenv("HOME", home)
	env.Setenv("XDG_STATE_HOME", "")
	env.Setenv("XDG_CONFIG_HOME", "")
	env.Setenv("TMPDIR", home)
	if runtime.GOOS == "windows" {
		env.Setenv("AppData", filepath.Join(home, ".config"))
		env.Setenv("LocalAppData", filepath.Join(home, ".local", "state"))
		env.Setenv("TMP", home)
	}

	env.Defer(func() {
		if clusters, _ := os.ReadDir(home + "/.local/state/zooctl/clusters"); len(clusters) == 0 {
			return
		}
		// Remove any clusters that a failed script left behind.
		down := exec.Command(os.Args[0], "cluster", "down", "--all", "--yes")
		down.Env = append(env.Vars, "ZOOCTL_TEST_MAIN=1")
		if out, err := down.CombinedOutput(); err != nil {
			env.T().Log("cluster down --all: ", err, string(out))
		}
	})
	return nil
}

// cmdExits implements the script command "exits", which runs a program and checks its exit code, as in "exits
// 66 zooctl get /x". Use the stdout and stderr commands to check its output.
func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS COMMAND [ARG…]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)

	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit status %d, want %d", got, want)
	}
}

// connKey is the testscript value key for a direct connection to the script's servers, without a chroot.
type connKey struct{}

// cmdHide implements the script command "hide", which revokes everyone's read permission on the given znodes.
// "! hide" restores it.
func cmdHide(ts *testscript.TestScript, neg bool, args []string) {
	conn, _ := ts.Value(connKey{}).(*ops.Conn)
	acl := wire.WorldACL()
	if !neg {
		acl[0].Perms &^= wire.PermRead
	}
	_, chroot, err := ops.ParseServers(ts.Getenv("ZOOCTL_SERVERS"))
	ts.Check(err)
	for _, path := range args {
		_, err := conn.SetACL(context.Background(), chroot+path, acl, ops.Any)
		ts.Check(err)
	}
}
