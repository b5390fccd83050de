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

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// TestMain makes this program zooctl if it is called by that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	if signal.Ignored(syscall.SIGHUP) { // under nohup; children inherit that unless there is a handler
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	code := clustertest.Main(m)
	if shared.cluster != nil {
		_ = shared.cluster.Down(context.Background(), false) // it would end with this program anyway
	}
	os.Exit(code)
}

// shared is the ensemble of all tests. They run side by side, so each would otherwise start its own JVMs.
var shared struct {
	once    sync.Once
	cluster *localcluster.Cluster
	status  localcluster.Status
	err     error
}

// ensemble skips a test outside 'make wrappers', and returns servers for it.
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
	if shared.err != nil {
		t.Fatal(shared.err)
	}
	return strings.Join(shared.status.Servers, ",")
}

// work is the process that must not outlive its lock. It runs in the folder $1 until the file "finish" exists
// there. It survives SIGTERM, so its life shows how much grace it gets.
const work = `cd "$1" || exit
trap 'echo >> terms' TERM
exec 9> busy && flock 9 && echo output && : > started
until [ -e finish ] || [ ! -e busy ]; do sleep 0.2 9>&-; done 2> /dev/null
exit 7
`

// job runs a child in the folder of its key. Every later run for that key is the next holder.
const job = `slot=$PWD/slot-${ZOOCTL_KEY:-a}
if ! mkdir -m 777 "$slot" 2> /dev/null; then
	flock -sn "$slot/busy" true || : > "$slot/overlap"
	: > "$slot/next"
	exit
fi
`

const patience = 2 * time.Minute

// scene is the folder, the znodes and the processes of one case.
type scene struct {
	t        *testing.T
	dir      string
	env      []string
	terminal *ptytest.Terminal
}

func newScene(t *testing.T, servers string) *scene {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "wrappers") // other users must reach it
	if err != nil {
		t.Fatal(err)
	}
	s := &scene{t: t, dir: dir, env: []string{
		"PATH=" + dir + ":/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + dir, "TMPDIR=" + dir, "SCENE=" + dir,
		"ZOOCTL_SERVERS=" + servers, "P=/" + filepath.Base(dir),
	}}
	t.Cleanup(s.clear)
	self, err := os.Executable()
	s.must(err)
	s.must(os.Chmod(dir, 0o755))
	s.must(os.Symlink(cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), self), s.path("zooctl")))
	s.script("work", work)
	return s
}

func (s *scene) clear() {
	if s.t.Failed() {
		s.t.Logf("stderr:\n%s\noutput:\n%s", s.read("stderr"), s.output())
	}
	s.killProcesses()
	_ = os.RemoveAll(s.dir) // which ends work, too
}

func (s *scene) killProcesses() {
	for _, p := range testproc.WithEnvironment("SCENE=" + s.dir + "\x00") {
		_ = syscall.Kill(p.PID, syscall.SIGKILL)
	}
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) path(name string) string { return filepath.Join(s.dir, name) }

func (s *scene) read(name string) string {
	text, _ := os.ReadFile(s.path(name))
	return string(text)
}

func (s *scene) exists(name string) bool {
	_, err := os.Stat(s.path(name))
	return err == nil
}

func (s *scene) touch(name string) { s.must(os.WriteFile(s.path(name), nil, 0o644)) }

// dashScript is the first line of a script that must react to SIGINT while it runs short commands. bash
// sometimes ignores the signal, even with a trap, if it arrives just as a command exits.
const dashScript = "#!/bin/dash\n"

// script writes a program. The program runs with bash unless the text names another interpreter.
func (s *scene) script(name, text string) {
	if !strings.HasPrefix(text, "#!") {
		text = "#!/bin/bash\n" + text
	}
	// A process that another test forks meanwhile must not inherit the file while it is open for writing.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	s.must(os.WriteFile(s.path(name), []byte(text+"\n"), 0o755))
}

// holder writes the program "line", which becomes the process of a command line whatever environment it gets.
func (s *scene) holder(line string) {
	s.script("line", fmt.Sprintf("cd %s; export %s; echo $$ $PPID > pids\nexec %s 2>> stderr", s.dir, strings.Join(s.env, " "), line))
}

// holderPIDs returns the ids of the holder and of its parent.
func (s *scene) holderPIDs() (pid, parent int) {
	_, err := fmt.Sscan(s.read("pids"), &pid, &parent)
	s.must(err)
	return pid, parent
}

func (s *scene) holderLives() bool {
	pid, _ := s.holderPIDs()
	stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return err == nil && !strings.Contains(string(stat), ") Z ")
}

func (s *scene) signalHolder(sig syscall.Signal) {
	pid, _ := s.holderPIDs()
	s.must(syscall.Kill(pid, sig))
}

func (s *scene) bash(line string) *exec.Cmd {
	c := exec.Command("bash", "-c", line)
	c.Dir, c.Env = s.dir, s.env
	return c
}

// run runs a line that must succeed. If the line hangs, the scene's processes are killed, so that the test fails
// with its output instead of reaching the timeout of the whole package.
func (s *scene) run(line string) {
	s.t.Helper()
	defer time.AfterFunc(patience, s.killProcesses).Stop()
	if out, err := s.bash("set -e; " + line).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// start runs a line in the background, without a terminal.
func (s *scene) start(line string) {
	c := s.bash(line)
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	s.must(c.Start())
	s.t.Cleanup(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL)
		_ = c.Wait()
	})
}

func (s *scene) output() string {
	if s.terminal != nil {
		return strings.ReplaceAll(s.terminal.Seen(), "\r", "")
	}
	return s.read("stdout")
}

func (s *scene) until(what string, ok func() bool) {
	s.t.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("waited in vain for %s", what)
		}
	}
}

func (s *scene) await(name string) {
	s.t.Helper()
	s.until(name, func() bool { return s.exists(name) })
}

// works reports whether the process "work" of a slot lives.
func (s *scene) works(slot string) bool {
	syscall.ForkLock.RLock() // a child would inherit the lock
	defer syscall.ForkLock.RUnlock()
	f, err := os.Open(s.path(slot + "/busy"))
	s.must(err)
	defer f.Close()
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil
}
