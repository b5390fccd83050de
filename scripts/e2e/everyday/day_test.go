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

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain makes this program zooctl if it is called by that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

// programs are on the PATH of each line.
var programs = map[string]string{
	// job NAME SECONDS logs its start, and its end unless it is stopped.
	"job": `echo start >> "$1.log"; sleep "$2" && echo end >> "$1.log"`,
	// service 'NAME…' CMD… runs CMD until the named jobs have ended, and fails if CMD ends before.
	"service": `jobs=$1; shift; "$@" & p=$!
		trap 'kill $p' TERM
		for j in $jobs; do until grep -qs end "$j.log"; do kill -0 $p || exit 1; sleep 1; done; done
		kill $p && { wait $p; s=$?; [ $s = 0 ] || [ $s = 143 ]; }`,
}

// patience bounds a day whose jobs never end.
const patience = 4 * time.Minute

// day runs lines of bash side by side, and checks their jobs.
type day struct {
	t    *testing.T
	ctx  context.Context
	dir  string
	env  []string
	jobs []string
	wg   sync.WaitGroup
}

func newDay(t *testing.T, servers string) *day {
	dir := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), self), filepath.Join(dir, "zooctl")); err != nil {
		t.Fatal(err)
	}
	for name, text := range programs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/usr/bin/env bash\n"+text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	d := &day{t: t, ctx: ctx, dir: dir, env: []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "ZOOCTL_SERVERS=" + servers}}
	t.Cleanup(func() {
		cancel()
		d.wg.Wait()
	})
	return d
}

// job returns a new name for a job that must start once and end.
func (d *day) job(kind string) string {
	d.jobs = append(d.jobs, fmt.Sprintf("%s-%d", kind, len(d.jobs)))
	return d.jobs[len(d.jobs)-1]
}

// run runs a line, which must exit with 0.
func (d *day) run(line string) {
	c := exec.CommandContext(d.ctx, "bash", "-ec", line)
	c.Dir, c.Env = d.dir, d.env
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = clustertest.Patience
	if out, err := c.CombinedOutput(); err != nil {
		d.t.Errorf("%s: %v\n%s", line, err, out)
	}
}

// start runs a line beside the others.
func (d *day) start(format string, args ...any) {
	d.wg.Go(func() { d.run(fmt.Sprintf(format, args...)) })
}

func (d *day) log(job string) string {
	text, _ := os.ReadFile(filepath.Join(d.dir, job+".log"))
	return strings.Join(strings.Fields(string(text)), " ")
}

// running returns the number of jobs that have started and not ended.
func (d *day) running() (n int) {
	for _, job := range d.jobs {
		if d.log(job) == "start" {
			n++
		}
	}
	return n
}

// end waits for all lines and checks the jobs.
func (d *day) end() {
	d.wg.Wait()
	for _, job := range d.jobs {
		if got := d.log(job); got != "start end" {
			d.t.Errorf("job %s: %q, want one start and one end", job, got)
		}
	}
	d.t.Logf("%d jobs", len(d.jobs))
}
