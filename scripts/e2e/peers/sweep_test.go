package peers_test

import (
	"context"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// This file injects faults into the lock recipes of client libraries. kazoo's Counter recipe is covered by an example
// in docs/guides/fault-testing.md, which the tests in scripts/e2e/manual run.

// The lock recipe of go-zookeeper leaves the lock held if the reply to a getChildren request is lost.
func TestFaultInjectionFindsLockLeakInGoClientLibrary(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "each run starts an ensemble")
	const want = `FAILED getChildren2? /lock \(lose-reply getChildren2? /lock at 1\)\n(  .*\n)*.*the lock is still held`
	expectSweep(t, 1, want, "--sweep", "--", buildGo(t, "checklock", "./gozk/checklock"))
}

func TestFaultInjectionFindsNoBugInKazooLock(t *testing.T) {
	testkind.Slow(t)
	testkind.Tools(t)
	testkind.Repeated(t)
	expectSweep(t, 0, `\A\d+ runs: \d+ passed, 0 failed, 0 missed`, "--sweep", "--", "../../../.cache/venv/bin/python", "-B", "kazoo/check_lock.py")
}

func TestFaultInjectionFindsLockLeakWhenUsingApacheZooKeeper(t *testing.T) {
	testkind.Slow(t)
	testkind.Tools(t)
	const want = `(?s)\AFAILED getChildren.*the lock is still held.*cluster run -n 1 --engine=apache -- .*1 run: 0 passed, 1 failed`
	expectSweep(t, 1, want, "--engine=apache", "--sweep=lose-reply read", "--", buildGo(t, "checklock", "./gozk/checklock"))
}

// expectSweep runs 'zooctl cluster run' with args, and checks its exit code and that its stdout matches want.
func expectSweep(t *testing.T, code int, want string, args ...string) {
	t.Helper()
	zooctl := buildZooctl(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*testwait.Timeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, zooctl, append([]string{"cluster", "run"}, args...)...)
	cmd.Env, cmd.Stderr = ownHome(t), t.Output()
	report, err := cmd.Output()
	t.Logf("%s", report)

	assert.Equal(t, code, cmd.ProcessState.ExitCode(), "exit code of the sweep: %v", err)
	assert.Regexp(t, want, string(report), "report of the sweep")
}
