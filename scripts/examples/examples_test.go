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
	dir := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(dir, "zooctl")); err != nil {
		t.Fatal(err)
	}
	return &place{t: t, dir: dir, env: append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "ZOOCTL_SERVERS="+ensemble(t, dir), "GORACE=atexit_sleep_ms=0")}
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

// TestNightlyJobRunsOnce: of four machines one does the job. If it fails there, the next one does it.
func TestNightlyJobRunsOnce(t *testing.T) {
	p := newPlace(t)
	p.script("report", `echo run >> runs; mkdir first 2> /dev/null && exit 1; echo done >> done`)
	if failed := p.atOnce(4, "nightly.sh", "/jobs/report", "./report"); failed != 1 {
		t.Errorf("%d have failed, want the first", failed)
	}
	if runs, done := p.read("runs"), p.read("done"); runs != "run\nrun\n" || done != "done\n" {
		t.Errorf("it ran %q and was done %q", runs, done)
	}
}

// TestRollingRestart: services restart one at a time, and the rollout stops after one that fails to come back
// or dies.
func TestRollingRestart(t *testing.T) {
	p := newPlace(t)
	p.script("restart", `mkdir down || { echo two >> together; exit 1; }; echo once >> restarts`)
	p.script("healthy", `rmdir down`)
	if failed := p.atOnce(4, "rolling-restart.sh", "/web", "./restart", "./healthy"); failed != 0 {
		t.Errorf("%d have failed", failed)
	}
	if n, together := strings.Count(p.read("restarts"), "once"), p.read("together"); n != 4 || together != "" {
		t.Errorf("%d were restarted, %q", n, together)
	}
	p.env = append(p.env, "PAUSE=0", "WAIT=0")
	if failed := p.atOnce(3, "rolling-restart.sh", "/web", "echo once >> broken", "false"); failed != 3 {
		t.Errorf("%d have failed", failed)
	}
	if n := strings.Count(p.read("broken"), "once"); n != 1 {
		t.Errorf("%d were restarted after one had not come back", n)
	}
	if failed := p.atOnce(3, "rolling-restart.sh", "/db", "echo once >> killed; kill -9 $$", "true"); failed != 3 {
		t.Errorf("%d have failed", failed)
	}
	if n := strings.Count(p.read("killed"), "once"); n != 1 {
		t.Errorf("%d were restarted after one had died", n)
	}
}

// TestMachinesCountWordsTogether: three machines count words together.
func TestMachinesCountWordsTogether(t *testing.T) {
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
	if _, err := p.run("mapreduce.sh", "plan", "/counts", texts); err != nil {
		t.Fatal(err)
	}
	if failed := p.atOnce(3, "mapreduce.sh", "work", "/counts", texts); failed != 0 {
		t.Errorf("%d have failed", failed)
	}
	if _, err := p.run("mapreduce.sh", "work", "/counts", texts); err != nil {
		t.Errorf("who comes late: %v", err)
	}
	var sums strings.Builder
	for letter := 'a'; letter <= 'z'; letter++ {
		sums.WriteString(p.read("texts/sums/" + string(letter)))
	}
	if want := "and 6\nsession 6\nthe 18\nwatch 6\nznode 6\n"; sums.String() != want {
		t.Errorf("counted %q, want %q", sums.String(), want)
	}
}

func TestDeadItemEndsEveryMachineOfAMapReduce(t *testing.T) {
	p := newPlace(t)
	texts := t.TempDir()
	if err := os.WriteFile(texts+"/gone", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := p.run("mapreduce.sh", "plan", "/counts", texts); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(texts + "/gone"); err != nil {
		t.Fatal(err)
	}
	if failed := p.atOnce(3, "mapreduce.sh", "work", "/counts", texts); failed != 3 {
		t.Errorf("%d of 3 machines have failed", failed)
	}
}

// TestTasksOutliveKilledWorkers: whichever worker is killed, the tasks are done, and none by two at a time.
func TestTasksOutliveKilledWorkers(t *testing.T) {
	p := newPlace(t)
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
