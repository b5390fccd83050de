//go:build unix

package examples_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain runs zooctl instead of the tests if the binary is invoked under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

// workspace is a temporary directory and a private ensemble for running the example scripts.
type workspace struct {
	t   *testing.T
	dir string
	env []string
}

func newWorkspace(t *testing.T) *workspace {
	t.Helper()
	return newWorkspaceOn(t, startEnsemble)
}

func newWorkspaceOn(t *testing.T, servers func(t *testing.T, dir string) string) *workspace {
	t.Helper()
	testinput.Files(t, ".") // the example scripts

	dir := t.TempDir()
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(self, filepath.Join(dir, "zooctl")))
	return &workspace{t: t, dir: dir, env: append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "ZOOCTL_SERVERS="+servers(t, dir), "GORACE=atexit_sleep_ms=0")}
}

// startEnsemble starts three servers. If the environment variable EXAMPLES_CHAOS is set, random server faults are
// injected, and the variable's value is the random seed.
func startEnsemble(t *testing.T, dir string) (servers string) {
	t.Helper()
	seed := os.Getenv("EXAMPLES_CHAOS")
	if seed == "" {
		return clustertest.Start(t, 3)
	}

	run := exec.Command(filepath.Join(dir, "zooctl"), "cluster", "run", "-n", "3", "--engine", clustertest.Engine(), "--chaos="+seed,
		"--", "sh", "-c", `echo "$ZOOCTL_SERVERS"; cat`)
	run.Env = append(os.Environ(), "XDG_STATE_HOME="+dir)
	run.Stderr = t.Output()
	stdin, err1 := run.StdinPipe()
	stdout, err2 := run.StdoutPipe()
	require.NoError(t, errors.Join(err1, err2, run.Start()))
	t.Cleanup(func() {
		assert.NoError(t, errors.Join(stdin.Close(), run.Wait()))
	})

	must.Get(fmt.Fscanln(stdout, &servers))(t)
	return servers
}

// script writes an executable bash script.
func (ws *workspace) script(name, text string) {
	ws.t.Helper()
	require.NoError(ws.t, os.WriteFile(filepath.Join(ws.dir, name), []byte("#!/usr/bin/env bash\n"+text), 0o700))
}

// command prepares an exec.Cmd that runs in the test's temporary directory. A name that ends in ".sh" refers to an
// example script. Any other name, such as "zooctl", refers to an executable in the temporary directory.
func (ws *workspace) command(name string, args ...string) *exec.Cmd {
	ws.t.Helper()
	path := filepath.Join(ws.dir, name)
	if strings.HasSuffix(name, ".sh") {
		var err error
		path, err = filepath.Abs(name)
		require.NoError(ws.t, err)
	}
	c := exec.CommandContext(ws.t.Context(), path, args...)
	c.Dir, c.Env = ws.dir, ws.env
	return c
}

// run runs a command and returns its stdout. If the command fails, the error includes its stderr.
func (ws *workspace) run(name string, args ...string) (string, error) {
	ws.t.Helper()
	c := ws.command(name, args...)
	var errs bytes.Buffer
	c.Stderr = &errs
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s %q: %w\n%s", name, args, err, errs.String())
	}
	return string(out), err
}

// runConcurrently runs n copies of an example script in parallel and returns the number of copies that failed.
func (ws *workspace) runConcurrently(n int, name string, args ...string) (failed int) {
	ws.t.Helper()
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		machine := *ws
		machine.env = append(slices.Clip(ws.env), fmt.Sprint("ID=machine", i))
		all.Go(func() { _, errs[i] = machine.run(name, args...) })
	}
	all.Wait()

	for _, err := range errs {
		if err != nil {
			ws.t.Log(err)
			failed++
		}
	}
	return failed
}

func (ws *workspace) read(name string) string {
	ws.t.Helper()
	b, err := os.ReadFile(filepath.Join(ws.dir, name))
	if !os.IsNotExist(err) {
		require.NoError(ws.t, err)
	}
	return string(b)
}

// exitCode runs an example, and returns its output and exit status.
func (ws *workspace) exitCode(name string, args ...string) (string, int) {
	ws.t.Helper()
	out, err := ws.run(name, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out, exit.ExitCode()
	}
	require.NoError(ws.t, err)
	return out, 0
}

// TestNightlyJobIsSkippedOnceAnotherMachineHasCompletedIt starts the job on four machines. The first attempt fails,
// the second succeeds, and the other machines must skip the job.
func TestNightlyJobIsSkippedOnceAnotherMachineHasCompletedIt(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	ws.env = append(ws.env, "PING=echo ping >> pings")
	ws.script("report", `echo run >> runs; mkdir first 2> /dev/null && exit 1; echo done >> done`)

	assert.Equal(t, 1, ws.runConcurrently(4, "nightly.sh", "/jobs/report", "./report"), "failed machines")
	assert.Equal(t, "run\nrun\n", ws.read("runs"), "attempts")
	assert.Equal(t, "done\n", ws.read("done"), "successful attempts")
	assert.Equal(t, "ping\n", ws.read("pings"), "monitoring pings")

	history := must.Get(ws.run("zooctl", "lock", "ls", "/jobs/report", "--history"))(t)
	assert.Equal(t, 2, strings.Count(history, "\n"), "lines in the history %q", history)

	out, code := ws.exitCode("nightly.sh", "/jobs/report")
	assert.Zero(t, code, "exit code of the monitoring check after a success: %s", out)
}

func TestNightlyJobThatFailsRaisesAnAlert(t *testing.T) {
	ws := newWorkspace(t)
	must.Get(ws.run("zooctl", "create", "-p", "/jobs/report"))(t)
	_, code := ws.exitCode("nightly.sh", "/jobs/report")
	assert.Equal(t, 3, code, "exit code of the monitoring check before the first run")
	_, code = ws.exitCode("nightly.sh", "/jobs/report", "sh", "-c", "exit 3")
	assert.Equal(t, 3, code, "exit code of the failing job")
	for overdue, want := range map[string]int{"26h": 1, "1ms": 2} {
		ws.env = append(ws.env, "OVERDUE="+overdue)
		out, code := ws.exitCode("nightly.sh", "/jobs/report")
		assert.Equal(t, want, code, "exit code of the monitoring check with OVERDUE=%s: %s", overdue, out)
	}
}

func TestRollingRestartTakesDownAtMostTwoServicesAtOnce(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	ws.script("restart", `touch "down.$ID"; ls down.* | wc -l >> together; echo once >> restarts`)
	ws.script("healthy", `[ "$(grep -c once restarts)" -ge 2 ] && rm "down.$ID"`) // the first service stays down until a second one restarts
	for range 2 {
		assert.Zero(t, ws.runConcurrently(5, "rolling-restart.sh", "/web", "./restart", "./healthy"), "failed machines")
		assert.Equal(t, 5, strings.Count(ws.read("restarts"), "once"), "restarts")
		assert.Equal(t, "2", slices.Max(strings.Fields(ws.read("together"))), "most services that were down at once")
	}
}

// After a restart fails, the example script must restart no other machine until the user runs "zooctl barrier clear".
func TestRollingRestartPausesAfterAFailure(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	ws.env = append(ws.env, "PAUSE=0")

	restart := func(id, how, healthy string, env ...string) int {
		machine := *ws
		machine.env = slices.Concat(ws.env, env, []string{"ID=" + id})
		_, code := machine.exitCode("rolling-restart.sh", "/web", "echo $ID >> restarts; "+how, healthy)
		return code
	}

	for id, how := range map[string]string{"unhealthy": ":", "killed": "kill -9 $$"} {
		_ = os.Remove(ws.dir + "/restarts")
		assert.Equal(t, 1, restart(id, how, "false"), "exit code of the %s machine", id)
		assert.Contains(t, []int{75, 69}, restart(id+"-next", ":", "true", "WAIT=1s"), "exit code of the machine after the %s one", id)
		assert.Equal(t, id+"\n", ws.read("restarts"), "restarts before the barrier is cleared")

		must.Get(ws.run("zooctl", "barrier", "clear", "/web/gate"))(t)
		assert.Zero(t, restart(id, ":", "true"), "exit code of the %s machine's retry", id)
		assert.Zero(t, restart(id+"-next", ":", "true"), "exit code of the machine after the %s one", id)
		assert.Equal(t, fmt.Sprintf("%s\n%[1]s\n%[1]s-next\n", id), ws.read("restarts"), "restarts after the barrier is cleared")
	}
}

func TestMapReduceExampleCountsWords(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	texts := filepath.Join(ws.dir, "texts")
	require.NoError(t, os.Mkdir(texts, 0o700))
	for i := range 6 {
		require.NoError(t, os.WriteFile(fmt.Sprintf("%s/%d.txt", texts, i), []byte("The znode, the session\nand the watch.\n"), 0o600))
	}
	require.NoError(t, os.WriteFile(texts+"/no words", []byte("1 2 3\n"), 0o600))

	assert.Zero(t, ws.runConcurrently(3, "mapreduce.sh", "/counts", texts), "failed machines")
	if _, err := ws.run("mapreduce.sh", "/counts", texts); err != nil {
		t.Errorf("a machine that starts after the work is done: %v", err)
	}

	if got, want := ws.read("texts/counts/sum"), "and 6\nsession 6\nthe 18\nwatch 6\nznode 6\n"; got != want {
		t.Errorf("counted %q, want %q", got, want)
	}
}

func TestMapReduceExampleFailsOnAllMachinesIfATaskFails(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	texts := t.TempDir()
	require.NoError(t, os.Symlink("nowhere", texts+"/gone"))
	assert.Equal(t, 3, ws.runConcurrently(3, "mapreduce.sh", "/counts", texts), "failed machines")
}

// TestWorkerPoolExampleFinishesTasksWhenWorkersAreKilled checks that all tasks finish and that no task runs on two
// workers at once.
func TestWorkerPoolExampleFinishesTasksWhenWorkersAreKilled(t *testing.T) {
	testkind.Slow(t)
	ws := newWorkspace(t)
	testkind.Linux(t, "the program flock")

	// The last tasks block while this file exists, so that there is always a busy worker to kill.
	hold := filepath.Join(ws.dir, "hold")
	require.NoError(t, os.WriteFile(hold, nil, 0o600))
	ws.script("task", `exec 9> "lock.$ZOOCTL_TASK"; flock -n 9 || echo "$ZOOCTL_TASK" >> together; sleep 0.1
		n=$(cat); while [ "$n" -ge 50 ] && [ -e hold ]; do sleep 0.1; done; echo "$n"`)

	fleet := ws.command("fleet.sh", "/jobs", "3", "./task")
	fleet.Stderr = os.Stderr
	fleet.Cancel = func() error { return fleet.Process.Signal(syscall.SIGTERM) } // SIGKILL would leave the workers running
	require.NoError(t, fleet.Start())

	var numbers strings.Builder
	for i := range 60 {
		fmt.Fprintln(&numbers, i)
	}
	submit := ws.command("zooctl", "pool", "submit", "/jobs", "--lines", "--tries", "50")
	submit.Stdin = strings.NewReader(numbers.String())
	if out, err := submit.CombinedOutput(); err != nil {
		t.Fatalf("pool submit: %v\n%s", err, out)
	}

	for range 4 {
		pid := ws.busyWorkerPID()
		require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
		testwait.Until(t, "the killed worker is gone", func() bool { return syscall.Kill(pid, 0) != nil })
	}
	require.NoError(t, os.Remove(hold))

	out, err := ws.run("zooctl", "pool", "wait", "/jobs", "--text", "-w", testwait.Timeout.String())
	assert.NoError(t, err)
	assert.Equal(t, numbers.String(), out, "task results")
	assert.Empty(t, ws.read("together"), "tasks that ran on two workers at once")

	require.NoError(t, fleet.Process.Signal(syscall.SIGTERM))
	assert.NoError(t, fleet.Wait(), "fleet.sh after SIGTERM")
}

// busyWorkerPID waits until a worker is running a task, and returns the worker's PID.
func (ws *workspace) busyWorkerPID() (pid int) {
	ws.t.Helper()
	testwait.Until(ws.t, "a worker runs a task", func() bool {
		out, err := ws.run("zooctl", "pool", "status", "/jobs", "-o", "json")
		var status struct {
			Workers []struct{ Pid, Running int }
		}
		if err != nil || json.Unmarshal([]byte(out), &status) != nil {
			return false
		}

		for _, w := range status.Workers {
			if w.Running > 0 && syscall.Kill(w.Pid, 0) == nil {
				pid = w.Pid
				return true
			}
		}
		return false
	})
	return pid
}
