package runner_test

import (
	"bytes"
	"context"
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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// Terminating one of several parallel jobs must not affect the others, although one watchdog process supervises them
// all. Each job has its own parent process, a Linux subreaper, which adopts that job's orphaned processes.
func TestParallelJobsCanBeTerminatedIndividually(t *testing.T) {
	testkind.Slow(t)
	servers := clustertest.Start(t, 1)
	for name, test := range map[string]func(*testing.T, runner.Lease){
		"each slot uses one thread":                      testSlotUsesOneThread,
		"canceling a job does not affect another":        testSlotsSeparateOrphans,
		"killing a subreaper terminates only its job":    testKilledSubreaper,
		"killing the watchdog terminates all jobs":       testKilledSharedWatchdog,
		"job finishes although its subreaper is stopped": testStoppedSubreaper,
		"a daemon is not part of the next job":           testDaemonSurvivesNextJob,
		"command behaves the same as outside a slot":     testSlotMatchesStandaloneRun,
	} {
		t.Run(name, func(t *testing.T) {
			c := testzk.Dial(t, servers)
			node := must.Get(c.Create(t.Context(), "/worker", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
			held := lease.Keep(c, node, 0)
			t.Cleanup(held.Stop)

			test(t, held)
		})
	}
}

var slotCommand = runner.Command{Grace: time.Hour, IgnoreSignals: true}

func parentOf(pid int) int {
	p, _ := watchdog.Inspect(pid)
	return p.Parent
}

func testSlotUsesOneThread(t *testing.T, held runner.Lease) {
	watchdogs := map[int]bool{}
	for range 3 {
		subreaper := start(t, t.Context(), "echo $PPID; exec sleep 1000", slotCommand, held).line()
		threads, err := os.ReadDir("/proc/" + subreaper + "/task")
		assert.Len(t, threads, 1, "threads of the job's parent (error %v)", err)
		pid, _ := strconv.Atoi(subreaper)
		p, _ := watchdog.Inspect(pid) // the subreaper needs its own process name, so that 'pkill -9 zooctl' does not kill it
		assert.Equal(t, "guard", p.Name, "process name of the job's parent")
		watchdogs[parentOf(pid)] = true
	}
	assert.Len(t, watchdogs, 1, "watchdog processes")
}

func testSlotsSeparateOrphans(t *testing.T, held runner.Lease) {
	ctx, cancel := context.WithCancel(t.Context())
	canceled, other := start(t, ctx, detachedProcess+"exec sleep 1000", slotCommand, held), start(t, t.Context(), detachedProcess+"exec sleep 1000", slotCommand, held)
	detached, otherDetached := canceled.line(), other.line()

	cancel()
	printed, _ := io.ReadAll(canceled.lines)
	assert.Equal(t, "term\nclean\n", string(printed), "output of the canceled job")
	assert.True(t, isGone(t, detached), "the canceled job's process must have exited")
	assert.False(t, isGone(t, otherDetached), "the other job's process must still run")
}

func testKilledSubreaper(t *testing.T, held runner.Lease) {
	otherDetached := start(t, t.Context(), detachedProcess+"exec sleep 1000", slotCommand, held).line()
	k := start(t, t.Context(), "echo $PPID; "+detachedProcess+"exec sleep 1000", slotCommand, held)
	subreaper, detached := k.pid(), k.line()

	require.NoError(t, syscall.Kill(subreaper, syscall.SIGKILL))
	_, err := k.wait()
	assert.ErrorIs(t, err, runner.ErrGuardKilled, "Run")
	assert.True(t, isGone(t, detached), "the job's detached process must have exited")
	assert.False(t, isGone(t, otherDetached), "the other job's process must still run")
}

func testKilledSharedWatchdog(t *testing.T, held runner.Lease) {
	script := "echo $PPID; " + strings.Replace(detachedProcess, "env -i ", "", 1) + "exec sleep 1000"
	jobs := []*runningCommand{start(t, t.Context(), script, slotCommand, held), start(t, t.Context(), script, slotCommand, held)}
	var subreaper int
	var detached []string
	for _, k := range jobs {
		subreaper = k.pid()
		detached = append(detached, k.line())
	}

	require.NoError(t, syscall.Kill(parentOf(subreaper), syscall.SIGKILL))
	for i, k := range jobs {
		_, err := k.wait()
		assert.ErrorIs(t, err, runner.ErrGuardKilled, "job %v: Run", i)
		assert.True(t, isGone(t, detached[i]), "job %v: the detached process must have exited", i)
	}

	o, err := start(t, t.Context(), "exit 3", slotCommand, held).wait()
	assert.Equal(t, 3, o.Code, "next job: exit code")
	assert.NoError(t, err, "next job: Run")
}

func testStoppedSubreaper(t *testing.T, held runner.Lease) {
	o, err := start(t, t.Context(), "kill -STOP $PPID; exit 3", slotCommand, held).wait()
	assert.Equal(t, 3, o.Code, "exit code")
	assert.NoError(t, err, "Run")
}

func testDaemonSurvivesNextJob(t *testing.T, held runner.Lease) {
	k := start(t, t.Context(), `echo $(setsid -f sh -c 'echo $$; exec sleep 1000 >&- 2>&-')`, slotCommand, held)
	daemon := k.pid()
	defer syscall.Kill(daemon, syscall.SIGKILL)
	k.wait()

	ctx, cancel := context.WithCancel(t.Context())
	k = start(t, ctx, "echo ready; exec sleep 1000", slotCommand, held)
	k.expect("ready")
	cancel()
	k.wait()

	assert.True(t, isAlive(t, daemon), "the daemon must survive the cancellation of the next job")
}

func testSlotMatchesStandaloneRun(t *testing.T, held runner.Lease) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "plain"), []byte(`echo "$1"; exit 6`), 0o700))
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
			t.Errorf("Run(%.60q) in a slot = %s, want %s as outside a slot", c.Argv, got, want)
		}
	}
}
