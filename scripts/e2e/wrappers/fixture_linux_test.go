package wrappers

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain runs zooctl instead of the tests if the binary is invoked under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	if signal.Ignored(syscall.SIGHUP) { // under nohup, install a handler so that children do not inherit the ignored signal
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	code := clustertest.Main(m)
	if shared.cluster != nil {
		_ = shared.cluster.Down(context.Background(), false) // on failure, the cluster still exits with this process
	}
	os.Exit(code)
}

// shared is the ensemble that all tests use. With Apache ZooKeeper, an ensemble per parallel test would need too many
// JVMs.
var shared struct {
	once    sync.Once
	cluster *localcluster.Cluster
	status  localcluster.Status
	err     error
}

// ensemble returns the connection string of the ensemble that all tests share. It skips the test unless the test was
// started by 'make wrappers'.
func ensemble(t *testing.T) string {
	t.Helper()
	testkind.Target(t, "wrappers")
	if os.Getuid() != 0 {
		t.Fatal("su, sudo and cron need root")
	}
	shared.once.Do(func() {
		spec := localcluster.Spec{Size: 3, Engine: clustertest.Engine(), Dist: os.Getenv("ZOOCTL_TEST_DIST")}
		shared.cluster, shared.status, shared.err = localcluster.Temporary(context.Background(), spec)
	})
	require.NoError(t, shared.err, "start the ensemble")
	return strings.Join(shared.status.Servers, ",")
}

// work is a shell script that simulates a long-running command under a lock. The script exits when the file "finish"
// appears in the directory $1. It logs SIGTERM and keeps running, so that tests can measure how long zooctl waits
// before sending SIGKILL.
const work = `cd "$1" || exit
trap 'echo >> terms' TERM
exec 9> busy && flock 9 && echo output && : > started
until [ -e finish ] || [ ! -e busy ]; do sleep 0.2 9>&-; done 2> /dev/null
exit 7
`

// job is the preamble of each test script that runs under a lock. It lets the first lock holder run the rest of the
// script, and makes later holders exit at once. If the first holder is running at that time, the later holder creates
// the file "overlap" to record that mutual exclusion failed.
const job = `slot=$PWD/slot-${ZOOCTL_KEY:-a}
if ! mkdir -m 777 "$slot" 2> /dev/null; then
	flock -sn "$slot/busy" true || : > "$slot/overlap"
	: > "$slot/next"
	exit
fi
`

// fixture holds the directory, environment and terminal of one test case.
type fixture struct {
	t        *testing.T
	dir      string
	env      []string
	terminal *ptytest.Terminal
}

func newFixture(t *testing.T, servers string) *fixture {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "wrappers") // other users need access to the directory, which t.TempDir would deny
	require.NoError(t, err)
	f := &fixture{t: t, dir: dir, env: []string{
		"PATH=" + dir + ":/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + dir, "TMPDIR=" + dir, "FIXTURE=" + dir,
		"ZOOCTL_SERVERS=" + servers, "P=/" + filepath.Base(dir),
	}}
	t.Cleanup(f.cleanUp)

	self, err := os.Executable()
	require.NoError(f.t, err)
	require.NoError(f.t, os.Chmod(dir, 0o755))
	require.NoError(f.t, os.Symlink(cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), self), f.path("zooctl")))
	f.script("work", work)
	return f
}

func (f *fixture) cleanUp() {
	if f.t.Failed() {
		f.t.Logf("stderr:\n%s\noutput:\n%s", f.read("stderr"), f.output())
	}
	f.killProcesses()
	_ = os.RemoveAll(f.dir) // the work script exits when its directory is removed
}

func (f *fixture) killProcesses() {
	for _, p := range testproc.WithEnvironment("FIXTURE=" + f.dir + "\x00") {
		_ = syscall.Kill(p.PID, syscall.SIGKILL)
	}
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) read(name string) string {
	text, _ := os.ReadFile(f.path(name))
	return string(text)
}

func (f *fixture) exists(name string) bool {
	_, err := os.Stat(f.path(name))
	return err == nil
}

func (f *fixture) touch(name string) { require.NoError(f.t, os.WriteFile(f.path(name), nil, 0o644)) }

// dashScript is the shebang line for scripts that must react to SIGINT. They use dash, because bash can ignore a SIGINT
// that arrives just as a command exits.
const dashScript = "#!/bin/dash\n"

// script writes an executable script to the fixture's directory. It adds a bash shebang line if text has none.
func (f *fixture) script(name, text string) {
	if !strings.HasPrefix(text, "#!") {
		text = "#!/bin/bash\n" + text
	}
	// Block forks while the file is open for writing. If a child inherited the descriptor, running the script would fail
	// with ETXTBSY.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	require.NoError(f.t, os.WriteFile(f.path(name), []byte(text+"\n"), 0o755))
}

// writeHolder creates a shell script named "line" that execs the given command in the fixture's directory and
// environment. The script first writes its PID and parent PID to the file "pids".
func (f *fixture) writeHolder(line string) {
	f.script("line", fmt.Sprintf("cd %s; export %s; echo $$ $PPID > pids\nexec %s 2>> stderr", f.dir, strings.Join(f.env, " "), line))
}

// holderPIDs returns the PID and parent PID of the zooctl process under test, which its launch script wrote to the file
// "pids".
func (f *fixture) holderPIDs() (pid, parent int) {
	_, err := fmt.Sscan(f.read("pids"), &pid, &parent)
	require.NoError(f.t, err)
	return pid, parent
}

func (f *fixture) holderIsAlive() bool {
	pid, _ := f.holderPIDs()
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return err == nil && !strings.Contains(string(stat), ") Z ")
}

func (f *fixture) signalHolder(sig syscall.Signal) {
	pid, _ := f.holderPIDs()
	require.NoError(f.t, syscall.Kill(pid, sig))
}

func (f *fixture) bash(line string) *exec.Cmd {
	c := exec.Command("bash", "-c", line)
	c.Dir, c.Env = f.dir, f.env
	return c
}

// run runs a bash command that must succeed. If the command hangs, the fixture's processes are killed, so that the
// test fails with its output instead of reaching the package's timeout.
func (f *fixture) run(line string) {
	f.t.Helper()
	defer time.AfterFunc(testwait.Timeout, f.killProcesses).Stop()
	if out, err := f.bash("set -e; " + line).CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// start runs a bash command in the background, without a terminal.
func (f *fixture) start(line string) {
	c := f.bash(line)
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	require.NoError(f.t, c.Start())
	f.t.Cleanup(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL)
		_ = c.Wait()
	})
}

func (f *fixture) output() string {
	if f.terminal != nil {
		return strings.ReplaceAll(f.terminal.Seen(), "\r", "")
	}
	return f.read("stdout")
}

// until polls ok until it returns true, and fails the test on timeout. It polls less often than testwait.Until, because
// a call to ok can be expensive, for example if it starts a process.
func (f *fixture) until(what string, ok func() bool) {
	f.t.Helper()
	for end := time.Now().Add(testwait.Timeout); !ok(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			f.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (f *fixture) await(name string) {
	f.t.Helper()
	f.until(name, func() bool { return f.exists(name) })
}

// isWorking reports whether the shell script in the constant "work" is running in the given directory. While that
// script runs, it holds a flock on the file "busy".
func (f *fixture) isWorking(slot string) bool {
	syscall.ForkLock.RLock() // a forked child would inherit the file lock
	defer syscall.ForkLock.RUnlock()
	busy, err := os.Open(f.path(slot + "/busy"))
	require.NoError(f.t, err)
	defer busy.Close()
	return syscall.Flock(int(busy.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil
}
