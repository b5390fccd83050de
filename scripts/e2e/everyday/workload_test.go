//go:build unix

package everyday

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain runs zooctl instead of the tests if the test binary is invoked under the name "zooctl".
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

// programs are helper scripts that are installed on the PATH.
var programs = map[string]string{
	// "job NAME SECONDS" appends "start" to NAME.log and sleeps. Unless it is interrupted, it then appends "end".
	"job": `echo start >> "$1.log"; sleep "$2" && echo end >> "$1.log"`,
	// "service 'a b' CMD…" runs CMD until the jobs a and b have each logged "end", and then terminates CMD. The script
	// fails if CMD exits before the jobs finish.
	"service": `jobs=$1; shift; "$@" & p=$!
		trap 'kill $p' TERM
		for j in $jobs; do until grep -qs end "$j.log"; do kill -0 $p || exit 1; sleep 1; done; done
		kill $p && { wait $p; s=$?; [ $s = 0 ] || [ $s = 143 ]; }`,
}

// workloadTimeout limits how long all commands of a test may run.
const workloadTimeout = 4 * time.Minute

// workload runs zooctl commands concurrently, and checks that the child commands that they start run to completion.
type workload struct {
	t    *testing.T
	ctx  context.Context
	dir  string
	env  []string
	jobs []string
	wg   sync.WaitGroup
}

func newWorkload(t *testing.T, servers string) *workload {
	dir := t.TempDir()
	self, err := os.Executable()
	require.NoError(t, err)
	require.NoError(t, os.Symlink(cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), self), filepath.Join(dir, "zooctl")))
	for name, text := range programs {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/usr/bin/env bash\n"+text), 0o700))
	}

	ctx, cancel := context.WithTimeout(t.Context(), workloadTimeout)
	w := &workload{t: t, ctx: ctx, dir: dir, env: []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "ZOOCTL_SERVERS=" + servers}}
	t.Cleanup(func() {
		cancel()
		w.wg.Wait()
	})
	return w
}

// newJob returns a unique name for one invocation of the "job" helper script. It records the name, so that the test
// can check that the invocation ran exactly once.
func (w *workload) newJob(kind string) string {
	w.jobs = append(w.jobs, fmt.Sprintf("%s-%d", kind, len(w.jobs)))
	return w.jobs[len(w.jobs)-1]
}

// run runs a bash command and checks that it succeeds.
func (w *workload) run(line string) {
	c := exec.CommandContext(w.ctx, "bash", "-ec", line)
	c.Dir, c.Env = w.dir, w.env
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = testwait.Timeout
	if out, err := c.CombinedOutput(); err != nil {
		w.t.Errorf("%s: %v\n%s", line, err, out)
	}
}

// start runs a bash command in the background.
func (w *workload) start(format string, args ...any) {
	w.wg.Go(func() { w.run(fmt.Sprintf(format, args...)) })
}

func (w *workload) log(job string) string {
	text, _ := os.ReadFile(filepath.Join(w.dir, job+".log"))
	return strings.Join(strings.Fields(string(text)), " ")
}

// running returns the number of jobs that have started and not ended.
func (w *workload) running() (n int) {
	for _, job := range w.jobs {
		if w.log(job) == "start" {
			n++
		}
	}
	return n
}

// waitAndCheck waits for all commands, and checks that each job started and finished exactly once.
func (w *workload) waitAndCheck() {
	w.wg.Wait()
	for _, job := range w.jobs {
		if got := w.log(job); got != "start end" {
			w.t.Errorf("job %s: %q, want one start and one end", job, got)
		}
	}
	w.t.Logf("%d jobs", len(w.jobs))
}
