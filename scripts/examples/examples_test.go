//go:build unix

package examples_test

import (
	"bytes"
	"context"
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
	"time"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain makes this program zooctl where it is called so.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

// patience bounds waits for what must come.
const patience = 2 * time.Minute

// place is a directory in which scripts run, on an ensemble of their own.
type place struct {
	t   *testing.T
	dir string
	env []string
}

func newPlace(t *testing.T) *place {
	t.Helper()
	return newPlaceOn(t, ensemble)
}

func newPlaceOn(t *testing.T, servers func(t *testing.T, dir string) string) *place {
	t.Helper()
	dir := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(dir, "zooctl")); err != nil {
		t.Fatal(err)
	}
	return &place{t: t, dir: dir, env: append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "ZOOCTL_SERVERS="+servers(t, dir), "GORACE=atexit_sleep_ms=0")}
}

// ensemble starts three servers. With EXAMPLES_CHAOS=SEED they are those of 'cluster run --chaos=SEED'.
func ensemble(t *testing.T, dir string) (servers string) {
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
	if err := errors.Join(err1, err2, run.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(stdin.Close(), run.Wait()); err != nil {
			t.Error(err)
		}
	})
	if _, err := fmt.Fscanln(stdout, &servers); err != nil {
		t.Fatal(err)
	}
	return servers
}

// script writes a file that can be run.
func (p *place) script(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte("#!/usr/bin/env bash\n"+text), 0o700); err != nil { //nolint:gosec // it is to be run
		p.t.Fatal(err)
	}
}

// command is one of the examples, or zooctl.
func (p *place) command(name string, args ...string) *exec.Cmd {
	p.t.Helper()
	path := filepath.Join(p.dir, name)
	if strings.HasSuffix(name, ".sh") {
		var err error
		if path, err = filepath.Abs(name); err != nil {
			p.t.Fatal(err)
		}
	}
	c := exec.CommandContext(p.t.Context(), path, args...)
	c.Dir, c.Env = p.dir, p.env
	return c
}

// run returns what a command prints, and how it ended.
func (p *place) run(name string, args ...string) (string, error) {
	p.t.Helper()
	c := p.command(name, args...)
	var errs bytes.Buffer
	c.Stderr = &errs
	out, err := c.Output()
	if err != nil {
		err = fmt.Errorf("%s %q: %w\n%s", name, args, err, errs.String())
	}
	return string(out), err
}

// atOnce runs an example n times at the same time and returns how many have failed.
func (p *place) atOnce(n int, name string, args ...string) (failed int) {
	p.t.Helper()
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		machine := *p
		machine.env = append(slices.Clip(p.env), fmt.Sprint("ID=machine", i))
		all.Go(func() { _, errs[i] = machine.run(name, args...) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			p.t.Log(err)
			failed++
		}
	}
	return failed
}

func (p *place) read(name string) string {
	p.t.Helper()
	b, err := os.ReadFile(filepath.Join(p.dir, name))
	if err != nil && !os.IsNotExist(err) {
		p.t.Fatal(err)
	}
	return string(b)
}

// exitCode runs an example, and returns its output and exit status.
func (p *place) exitCode(name string, args ...string) (string, int) {
	p.t.Helper()
	out, err := p.run(name, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out, exit.ExitCode()
	} else if err != nil {
		p.t.Fatal(err)
	}
	return out, 0
}

// TestNightlyJobRunsOnce: of four machines one does the job. If it fails there, the next one does it.
func TestNightlyJobRunsOnce(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	p.env = append(p.env, "PING=echo ping >> pings")
	p.script("report", `echo run >> runs; mkdir first 2> /dev/null && exit 1; echo done >> done`)
	if failed := p.atOnce(4, "nightly.sh", "/jobs/report", "./report"); failed != 1 {
		t.Errorf("%d have failed, want the first", failed)
	}
	if runs, done, pings := p.read("runs"), p.read("done"), p.read("pings"); runs != "run\nrun\n" || done != "done\n" || pings != "ping\n" {
		t.Errorf("it ran %q, was done %q and pinged %q", runs, done, pings)
	}
	if history, err := p.run("zooctl", "lock", "ls", "/jobs/report", "--history"); strings.Count(history, "\n") != 2 {
		t.Errorf("the history is %q: %v", history, err)
	}
	if out, code := p.exitCode("nightly.sh", "/jobs/report"); code != 0 {
		t.Errorf("after a success the check exits with %d: %s", code, out)
	}
}

func TestNightlyJobThatFailsRaisesAnAlert(t *testing.T) {
	p := newPlace(t)
	if _, code := p.exitCode("nightly.sh", "/jobs/report", "sh", "-c", "exit 3"); code != 3 {
		t.Errorf("the job has exited with %d", code)
	}
	for overdue, want := range map[string]int{"26h": 1, "1ms": 2} {
		p.env = append(p.env, "OVERDUE="+overdue)
		if out, code := p.exitCode("nightly.sh", "/jobs/report"); code != want {
			t.Errorf("overdue after %s, the check exits with %d: %s", overdue, code, out)
		}
	}
}

func TestServicesRestartTwoAtATime(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	p.script("restart", `touch "down.$ID"; ls down.* | wc -l >> together; echo once >> restarts`)
	p.script("healthy", `[ "$(grep -c once restarts)" -ge 2 ] && rm "down.$ID"`) // the first waits for the second
	for range 2 {
		if failed := p.atOnce(5, "rolling-restart.sh", "/web", "./restart", "./healthy"); failed != 0 {
			t.Errorf("%d have failed", failed)
		}
		if n, most := strings.Count(p.read("restarts"), "once"), slices.Max(strings.Fields(p.read("together"))); n != 5 || most != "2" {
			t.Errorf("%d were restarted, up to %s at a time", n, most)
		}
	}
}

func TestRolloutStopsAtAFailureUntilItsGateIsCleared(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	p.env = append(p.env, "PAUSE=0")
	restart := func(id, how, healthy string, env ...string) int {
		machine := *p
		machine.env = slices.Concat(p.env, env, []string{"ID=" + id})
		_, code := machine.exitCode("rolling-restart.sh", "/web", "echo $ID >> restarts; "+how, healthy)
		return code
	}
	for id, how := range map[string]string{"unhealthy": ":", "killed": "kill -9 $$"} {
		_ = os.Remove(p.dir + "/restarts")
		if bad, next := restart(id, how, "false"), restart(id+"-next", ":", "true", "WAIT=1s"); bad != 1 || (next != 75 && next != 69) || p.read("restarts") != id+"\n" {
			t.Errorf("%s: exit statuses %d and %d after the restarts %q", id, bad, next, p.read("restarts"))
		}
		if _, err := p.run("zooctl", "barrier", "clear", "/web/gate"); err != nil {
			t.Fatal(err)
		}
		if bad, next := restart(id, ":", "true"), restart(id+"-next", ":", "true"); bad != 0 || next != 0 || p.read("restarts") != fmt.Sprintf("%s\n%[1]s\n%[1]s-next\n", id) {
			t.Errorf("%s, continued: exit statuses %d and %d after the restarts %q", id, bad, next, p.read("restarts"))
		}
	}
}

func TestMachinesCountWordsTogether(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	texts := filepath.Join(p.dir, "texts")
	if err := os.Mkdir(texts, 0o700); err != nil {
		t.Fatal(err)
	}
	for i := range 6 {
		if err := os.WriteFile(fmt.Sprintf("%s/%d.txt", texts, i), []byte("The znode, the session\nand the watch.\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(texts+"/no words", []byte("1 2 3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if failed := p.atOnce(3, "mapreduce.sh", "/counts", texts); failed != 0 {
		t.Errorf("%d have failed", failed)
	}
	if _, err := p.run("mapreduce.sh", "/counts", texts); err != nil {
		t.Errorf("who comes late: %v", err)
	}
	if got, want := p.read("texts/counts/sum"), "and 6\nsession 6\nthe 18\nwatch 6\nznode 6\n"; got != want {
		t.Errorf("counted %q, want %q", got, want)
	}
}

func TestDeadTaskEndsEveryMachineOfAMapReduce(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	texts := t.TempDir()
	if err := os.Symlink("nowhere", texts+"/gone"); err != nil {
		t.Fatal(err)
	}
	if failed := p.atOnce(3, "mapreduce.sh", "/counts", texts); failed != 3 {
		t.Errorf("%d of 3 machines have failed", failed)
	}
}

// TestTasksOutliveKilledWorkers: whichever worker is killed, the tasks are done, and none by two at a time.
func TestTasksOutliveKilledWorkers(t *testing.T) {
	testkind.Slow(t)
	p := newPlace(t)
	testkind.Linux(t, "the program flock")
	p.script("task", `exec 9> "lock.$ZOOCTL_TASK"; flock -n 9 || echo "$ZOOCTL_TASK" >> together; sleep 0.1; cat`)
	fleet := p.command("fleet.sh", "/jobs", "3", "./task")
	fleet.Stderr = os.Stderr
	if err := fleet.Start(); err != nil {
		t.Fatal(err)
	}
	var numbers strings.Builder
	for i := range 60 {
		fmt.Fprintln(&numbers, i)
	}
	submit := p.command("zooctl", "pool", "submit", "/jobs", "--lines", "--tries", "50")
	submit.Stdin = strings.NewReader(numbers.String())
	if out, err := submit.CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	for range 4 {
		if err := syscall.Kill(p.busy(), syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
	}
	out, err := p.run("zooctl", "pool", "wait", "/jobs", "--text", "-w", patience.String())
	if err != nil {
		t.Error(err)
	}
	if out != strings.ReplaceAll(numbers.String(), "\n", "") && out != numbers.String() {
		t.Errorf("the results are %q", out)
	}
	if together := p.read("together"); together != "" {
		t.Errorf("done by two at a time: %q", together)
	}
	if err := fleet.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := fleet.Wait(); err != nil {
		t.Errorf("the fleet has ended: %v", err)
	}
}

// busy is the process of a worker that does something.
func (p *place) busy() int {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		out, err := p.run("zooctl", "pool", "status", "/jobs", "-o", "json")
		var status struct {
			Workers []struct{ Pid, Running int }
		}
		if err != nil || json.Unmarshal([]byte(out), &status) != nil {
			continue
		}
		for _, w := range status.Workers {
			if w.Running > 0 && syscall.Kill(w.Pid, 0) == nil {
				return w.Pid
			}
		}
	}
	p.t.Fatal("no worker does anything")
	return 0
}
