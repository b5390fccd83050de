//go:build unix

package examples_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// stepsMakefile records ZOOCTL_TASK, which only a command on a worker has.
const stepsMakefile = `
sum: a b
	@cat a b > sum; echo "it's $${ZOOCTL_TASK%%-*} three"
a b:
	@echo $@ "$${ZOOCTL_TASK%%-*}" > $@
chatty:
	@seq 20000
postponed:
	@echo run >> runs; echo no luck >&2; exit 75
endless:
	@trap 'echo stopped > state; exit 1' TERM; echo started > state; while :; do sleep 0.1; done
`

// newMakeWorkspace returns a workspace with a Makefile, and a pool worker that runs in another directory.
func newMakeWorkspace(t *testing.T) *workspace {
	t.Helper()
	testkind.Program(t, "make")
	ws := newWorkspaceOn(t, func(t *testing.T, _ string) string { return clustertest.Start(t, 1) })
	require.NoError(t, os.WriteFile(filepath.Join(ws.dir, "Makefile"), []byte(stepsMakefile), 0o600))
	require.NoError(t, os.Symlink(must.Get(filepath.Abs("pool-step.sh"))(t), filepath.Join(ws.dir, "pool-step.sh")))

	worker := ws.command("zooctl", "pool", "worker", "/steps", "-j", "2", "--", "bash")
	worker.Dir = t.TempDir()
	ws.start(worker)
	return ws
}

// makeOnPool prepares a make command that runs its recipes on the pool.
func (ws *workspace) makeOnPool(target string) *exec.Cmd {
	c := exec.CommandContext(ws.t.Context(), "make", "-j", "2", "SHELL=pool-step.sh", ".SHELLFLAGS=/steps", target)
	c.Dir = ws.dir

	// The make that runs this test must not pass on its settings.
	c.Env = append(slices.Clip(ws.env), "MAKEFLAGS=", "MFLAGS=", "MAKELEVEL=")
	return c
}

func TestPoolStepRunsTheRecipesOfMake(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	ws := newMakeWorkspace(t)

	out, err := ws.makeOnPool("sum").CombinedOutput()
	require.NoError(t, err, "make sum: %s", out)
	assert.Contains(t, string(out), "it's step three\n", "output of make")
	assert.Equal(t, "a step\nb step\n", ws.read("sum"), "the target")

	out, err = ws.makeOnPool("chatty").CombinedOutput()
	assert.NoError(t, err, "make with a recipe whose output is cut")
	assert.Contains(t, string(out), "\n20000\n", "output of make")

	out, err = ws.makeOnPool("postponed").CombinedOutput()
	assert.Error(t, err, "make with a recipe that exits with 75: %s", out)
	assert.Regexp(t, "(?m)^no luck$", string(out), "output of the failed recipe")
	assert.Equal(t, "run\n", ws.read("runs"), "attempts of the failed recipe")

	assert.Empty(t, must.Get(ws.run("zooctl", "pool", "wait", "/steps", "-w", "0"))(t), "results left in the pool")
}

func TestPoolStepCancelsItsTaskWhenMakeIsStopped(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	for name, stop := range map[string]func(pid int) error{
		"SIGTERM to make":      func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
		"SIGTERM to the group": func(pid int) error { return syscall.Kill(-pid, syscall.SIGTERM) },
	} {
		t.Run(name, func(t *testing.T) {
			ws := newMakeWorkspace(t)
			build := ws.makeOnPool("endless")
			build.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			ws.start(build)
			testwait.Until(t, "the recipe starts", func() bool { return ws.read("state") == "started\n" })

			require.NoError(t, stop(build.Process.Pid), "stopping make")
			testwait.Until(t, "the recipe is terminated", func() bool { return ws.read("state") == "stopped\n" })
			assert.Error(t, build.Wait(), "result of the stopped make")
		})
	}
}
