package wrappers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// newPipelineScenario returns a fixture that runs zooctl in the pipeline "true | zooctl ... | cat". zooctl's child
// process executes the shell code in the "line" argument.
func newPipelineScenario(t *testing.T, line string) *scenario {
	t.Helper()
	servers := ensemble(t)
	t.Parallel()
	return &scenario{fixture: newFixture(t, servers), parent: parents[1], child: child{line: line}}
}

// The script runs under "lock run" and acquires a second lock with "lock hold". When "lock run" forwards SIGTERM, the
// script traps the signal and keeps running, so the second lock must stay held.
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
func TestResigningLeadershipTerminatesLeadersDescendantProcesses(t *testing.T) {
	c := newPipelineScenario(t, `zooctl queue push $P-queue item; zooctl queue work $P-queue -- ./work "$slot"`)
	c.launch("zooctl elect run $P --")
	c.run("zooctl elect resign $P")
	assert.Len(t, c.read("slot-a/terms"), 1, "SIGTERMs that the job received")
	assert.False(t, c.isWorking("slot-a"), "the job is still running after the leader resigned")
}

func TestSighupAndSigusr1AreNotForwardedToDaemonizedChildren(t *testing.T) {
	c := newPipelineScenario(t, `trap 'echo >> reloads' HUP USR1; setsid ./work "$slot" & while :; do wait; done`)
	c.launch("zooctl elect run $P --signal-scope group --")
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
func TestLockIsNotReleasedImmediatelyWhenZooctlIsKilled(t *testing.T) {
	c := newPipelineScenario(t, `./work "$slot"; exit`)
	c.launch("zooctl lock run $P --grace 9s --")
	c.killWatchdog()
	c.await("slot-a/terms")
	c.signalHolder(syscall.SIGKILL)
	c.run("zooctl lock run $P -w 2s -E 0 -- false")
}

// zooctl's watchdog process sends zooctl a message whenever the command under the lock is suspended. The test suspends
// zooctl, and then suspends and resumes the command 600 times. The unread messages must not block the watchdog, which
// has to terminate the command before another client gets the lock.
func TestRepeatedlySuspendedJobIsTerminatedBeforeItsLockExpires(t *testing.T) {
	c := newPipelineScenario(t, `echo $$ > pid; exec ./work "$slot"`)
	c.launch("zooctl lock run $P --session-timeout 20s --")
	c.signalHolder(syscall.SIGSTOP)
	c.run(fmt.Sprintf(`mkfifo pause; for i in {1..600}; do
		kill -STOP %[1]s || break; read -rt 0.003 <> pause || :; kill -CONT %[1]s || break
	done; zooctl lock run $P -- ./job`, strings.TrimSpace(c.read("pid"))))
	assert.NoFileExists(t, c.path("slot-a/overlap"), "the next lock holder started while the job was running")
}

// zooctl must terminate its command when --max-hold elapses, even if it cannot look up processes in /proc. The test
// creates a PID namespace without remounting /proc, so /proc lists the PIDs of the outer namespace.
func TestMaxHoldFlagTerminatesCommandInNewPIDNamespace(t *testing.T) {
	c := newPipelineScenario(t, "")
	c.run(`status=0; timeout -s KILL 60 unshare --pid --fork --kill-child zooctl lock run $P --max-hold 1s -- sh -c 'sleep 1000; exit' || status=$?
		[ $status = 75 ]`)
}
