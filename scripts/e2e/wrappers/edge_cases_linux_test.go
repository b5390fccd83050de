package wrappers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// newPipelineScenario sets up a test in which zooctl runs in a shell pipeline. The "line" argument is the shell code
// that zooctl's child process executes.
func newPipelineScenario(t *testing.T, line string) *scenario {
	t.Helper()
	servers := ensemble(t)
	t.Parallel()
	return &scenario{fixture: newFixture(t, servers), parent: parents[1], child: child{line: line}}
}

func TestScriptThatTrapsSigtermHoldsItsLockUntilExit(t *testing.T) {
	c := newPipelineScenario(t, `trap : TERM; zooctl lock hold $P-held --pid $$; ./work "$slot"`)
	c.launch("zooctl lock run $P --")
	c.signalHolder(syscall.SIGTERM)
	c.await("slot-a/terms")
	c.run("zooctl lock run $P-held -w 1s -E 0 -- false")
	c.touch("slot-a/finish")
	c.run("zooctl lock run $P-held -- true")
}

// "zooctl elect run" starts "zooctl queue work", which starts a job. When the leader resigns, the job must receive
// exactly one SIGTERM and must not keep running.
func TestResigningLeadershipTerminatesNestedCommands(t *testing.T) {
	c := newPipelineScenario(t, `zooctl queue push $P-queue item; zooctl queue work $P-queue -- ./work "$slot"`)
	c.launch("zooctl elect run $P --")
	c.run("zooctl elect resign $P")
	assert.Len(t, c.read("slot-a/terms"), 1, "SIGTERMs that the job received")
	assert.False(t, c.isWorking("slot-a"), "the job is still running after the leader resigned")
}

func TestSighupAndSigusr1AreNotForwardedToDaemonizedChildren(t *testing.T) {
	c := newPipelineScenario(t, `trap 'echo >> reloads' HUP USR1; setsid ./work "$slot" & while :; do wait; done`)
	c.launch("zooctl elect run $P --")
	for i, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1} {
		c.signalHolder(sig)
		c.until("the reload", func() bool { return len(c.read("reloads")) > i })
	}
	c.signalHolder(syscall.SIGTERM)
	c.await("slot-a/terms")
}

// The test kills the helper process that supervises the two jobs of "zooctl queue work". When zooctl exits, neither job
// may be left running.
func TestQueueWorkerDoesNotExitWhileAJobIsRunning(t *testing.T) {
	c := newPipelineScenario(t, "")
	c.run(`printf 'a\nb\n' | zooctl queue push $P --lines; mkdir slot-a slot-b`)
	c.writeHolder(`zooctl queue work $P -j 2 -- sh -c 'exec ./work slot-$ZOOCTL_ITEM'`)
	c.start("./line")
	c.await("slot-a/started")
	c.await("slot-b/started")
	c.killWatchdog()
	c.until("both warnings", func() bool { return strings.Count(c.read("stderr"), "was killed") == 2 })
	c.touch("slot-a/finish")
	c.until("zooctl to exit", func() bool { return !c.holderIsAlive() })
	assert.False(t, c.isWorking("slot-b"), "a job is still running after zooctl exited")
}

// The test kills the helper process that supervises the command under the lock, and then kills zooctl. The command may
// keep running, so another client must not get the lock immediately.
func TestKillingZooctlProcessesDoesNotReleaseLockEarly(t *testing.T) {
	c := newPipelineScenario(t, `./work "$slot"; exit`)
	c.launch("zooctl lock run $P --grace 9s --")
	c.killWatchdog()
	c.await("slot-a/terms")
	c.signalHolder(syscall.SIGKILL)
	c.run("zooctl lock run $P -w 2s -E 0 -- false")
}

// The test suspends zooctl, and then suspends and resumes zooctl's child command many times. A helper process reports
// each suspension to zooctl, and must not block when zooctl does not read the reports.
func TestRepeatedlySuspendedJobIsTerminatedBeforeItsLockExpires(t *testing.T) {
	c := newPipelineScenario(t, `echo $$ > pid; exec ./work "$slot"`)
	c.launch("zooctl lock run $P --session-timeout 20s --")
	c.signalHolder(syscall.SIGSTOP)
	c.run(fmt.Sprintf(`mkfifo pause; for i in {1..600}; do
		kill -STOP %[1]s || break; read -rt 0.003 <> pause || :; kill -CONT %[1]s || break
	done; zooctl lock run $P -- ./job`, strings.TrimSpace(c.read("pid"))))
	assert.NoFileExists(t, c.path("slot-a/overlap"), "the next lock holder started while the job was running")
}

// The test does not remount /proc, so the PIDs listed there belong to a different namespace than the one zooctl runs
// in.
func TestLockHoldTimeLimitIsEnforcedInNewPIDNamespace(t *testing.T) {
	c := newPipelineScenario(t, "")
	c.run(`status=0; timeout -s KILL 60 unshare --pid --fork --kill-child zooctl lock run $P --max-hold 1s -- sh -c 'sleep 1000; exit' || status=$?
		[ $status = 75 ]`)
}
