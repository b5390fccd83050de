package runner_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// TestSlots: the jobs of a worker share one guard, and are kept apart as if each had its own.
func TestSlots(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 1)
	for name, test := range map[string]func(*testing.T, runner.Lease){
		"each costs one thread":                 slotsCostOneThread,
		"the end of a job spares its neighbour": slotsKeepOrphansApart,
		"a killed parent ends only its job":     killedKeeperEndsItsJob,
		"a killed guard ends all jobs":          killedSharedGuardEndsAllJobs,
		"a stopped parent still ends its job":   stoppedKeeperEndsItsJob,
		"a daemon is not part of the next job":  daemonLeavesItsSlot,
		"a command gets what any other gets":    slotsStartCommandsAlike,
	} {
		t.Run(name, func(t *testing.T) {
			c := clustertest.Dial(t, servers)
			node, err := c.Create(t.Context(), "/worker", nil, ops.CreateOptions{Ephemeral: true, Sequential: true})
			if err != nil {
				t.Fatal(err)
			}
			held := lease.Keep(c, node, 0)
			t.Cleanup(held.Stop)
			test(t, held)
		})
	}
}

var inSlot = runner.Command{Grace: time.Hour, IgnoreSignals: true}

func parentOf(pid int) int {
	p, _ := watchdog.Inspect(pid)
	return p.Parent
}

func slotsCostOneThread(t *testing.T, held runner.Lease) {
	guards := map[int]bool{}
	for range 3 {
		keeper := start(t, t.Context(), "echo $PPID; exec sleep 1000", inSlot, held).line()
		if threads, err := os.ReadDir("/proc/" + keeper + "/task"); len(threads) != 1 {
			t.Errorf("the parent of a job has %d threads (%v)", len(threads), err)
		}
		pid, _ := strconv.Atoi(keeper)
		if p, _ := watchdog.Inspect(pid); p.Name != "guard" { // 'pkill -9 zooctl' must spare it
			t.Errorf("the parent of a job is named %q", p.Name)
		}
		guards[parentOf(pid)] = true
	}
	if len(guards) != 1 {
		t.Errorf("guards: %v", guards)
	}
}

func slotsKeepOrphansApart(t *testing.T, held runner.Lease) {
	ctx, cancel := context.WithCancel(t.Context())
	ended, neighbour := start(t, ctx, hiddenStep+"exec sleep 1000", inSlot, held), start(t, t.Context(), hiddenStep+"exec sleep 1000", inSlot, held)
	step, neighbours := ended.line(), neighbour.line()
	cancel()
	said, _ := io.ReadAll(ended.lines)
	if string(said) != "term\nclean\n" || !isGone(t, step) || isGone(t, neighbours) {
		t.Errorf("its own step says %q, and is gone: %v; the neighbour's: %v", said, isGone(t, step), isGone(t, neighbours))
	}
}

func killedKeeperEndsItsJob(t *testing.T, held runner.Lease) {
	neighbours := start(t, t.Context(), hiddenStep+"exec sleep 1000", inSlot, held).line()
	k := start(t, t.Context(), "echo $PPID; "+hiddenStep+"exec sleep 1000", inSlot, held)
	keeper, step := k.pid(), k.line()
	if err := syscall.Kill(keeper, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if _, err := k.wait(); !errors.Is(err, runner.ErrGuardKilled) || !isGone(t, step) || isGone(t, neighbours) {
		t.Errorf("%v; its own step is gone: %v; the neighbour's: %v", err, isGone(t, step), isGone(t, neighbours))
	}
}

func killedSharedGuardEndsAllJobs(t *testing.T, held runner.Lease) {
	script := "echo $PPID; " + strings.Replace(hiddenStep, "env -i ", "", 1) + "exec sleep 1000"
	jobs := []*child{start(t, t.Context(), script, inSlot, held), start(t, t.Context(), script, inSlot, held)}
	var keeper int
	var steps []string
	for _, k := range jobs {
		keeper = k.pid()
		steps = append(steps, k.line())
	}
	if err := syscall.Kill(parentOf(keeper), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for i, k := range jobs {
		if _, err := k.wait(); !errors.Is(err, runner.ErrGuardKilled) || !isGone(t, steps[i]) {
			t.Errorf("%v; the step is gone: %v", err, isGone(t, steps[i]))
		}
	}
	if o, err := start(t, t.Context(), "exit 3", inSlot, held).wait(); o.Code != 3 || err != nil {
		t.Errorf("the next job: %+v %v", o, err)
	}
}

func stoppedKeeperEndsItsJob(t *testing.T, held runner.Lease) {
	if o, err := start(t, t.Context(), "kill -STOP $PPID; exit 3", inSlot, held).wait(); o.Code != 3 || err != nil {
		t.Errorf("%+v %v", o, err)
	}
}

func daemonLeavesItsSlot(t *testing.T, held runner.Lease) {
	k := start(t, t.Context(), `echo $(setsid -f sh -c 'echo $$; exec sleep 1000 >&- 2>&-')`, inSlot, held)
	daemon := k.pid()
	defer syscall.Kill(daemon, syscall.SIGKILL)
	k.wait()
	ctx, cancel := context.WithCancel(t.Context())
	k = start(t, ctx, "echo ready; exec sleep 1000", inSlot, held)
	k.expect("ready")
	cancel()
	if k.wait(); !lives(t, daemon) {
		t.Error("the daemon was ended with the next job")
	}
}

func slotsStartCommandsAlike(t *testing.T, held runner.Lease) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "plain"), []byte(`echo "$1"; exit 6`), 0o700); err != nil {
		t.Fatal(err)
	}
	large := slices.Repeat([]string{strings.Repeat("x", 100_000)}, 5)
	for _, c := range []runner.Command{
		{Argv: []string{"grep", "-E", "^Sig(Blk|Ign)", "/proc/self/status"}},
		{Argv: []string{"sh", "-c", `ulimit -Sn; pwd; ls /proc/self/fd; echo "$A"; cat; echo err >&2`}, Dir: dir, Env: []string{"A=b c"}},
		{Argv: []string{"setsid", "sh", "-c", "sleep 0.05; exit 5"}},
		{Argv: []string{"sh", "-c", "kill -KILL 0"}},
		{Argv: []string{"./plain", ""}, Dir: dir},
		{Argv: []string{"true"}, Dir: filepath.Join(dir, "missing")},
		{Argv: append([]string{"sh", "-c", "echo $# ${#4}"}, large...)},
		{Argv: []string{"true", strings.Join(large, "")}},
	} {
		result := func(parallel bool, l runner.Lease) string {
			var out bytes.Buffer
			c.Stdin, c.Stdout, c.Stderr, c.IgnoreSignals = strings.NewReader("input\n"), &out, &out, parallel
			o, err := runner.Run(t.Context(), c, l)
			return fmt.Sprintf("%q %+v %v", &out, o, err)
		}
		if want, got := result(false, nil), result(true, held); got != want {
			t.Errorf("%.60q:\nin a slot: %s\nalone:     %s", c.Argv, got, want)
		}
	}
}
