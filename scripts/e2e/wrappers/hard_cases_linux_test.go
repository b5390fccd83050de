package wrappers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// underPipeline returns a trial whose job ends with line.
func underPipeline(t *testing.T, line string) *trial {
	t.Helper()
	servers := ensemble(t)
	t.Parallel()
	return &trial{scene: newScene(t, servers), parent: parents[1], child: child{line: line}}
}

func TestScriptKeepsItsHeldLockUntilItHasEnded(t *testing.T) {
	c := underPipeline(t, `trap : TERM; zooctl lock hold $P-held --pid $$; ./work "$slot"`)
	c.launch("zooctl lock run $P --")
	c.signalHolder(syscall.SIGTERM)
	c.await("slot-a/terms")
	c.run("zooctl lock run $P-held -w 1s -E 0 -- false")
	c.touch("slot-a/finish")
	c.run("zooctl lock run $P-held -- true")
}

func TestItemOfANestedWorkerGetsSigterm(t *testing.T) {
	c := underPipeline(t, `zooctl queue push $P-queue item; zooctl queue work $P-queue -- ./work "$slot"`)
	c.launch("zooctl elect run $P --")
	c.run("zooctl elect resign $P")
	if terms := len(c.read("slot-a/terms")); terms != 1 || c.works("slot-a") {
		t.Errorf("%d times SIGTERM; it still works: %v", terms, c.works("slot-a"))
	}
}

func TestReloadSparesDaemons(t *testing.T) {
	c := underPipeline(t, `trap 'echo >> reloads' HUP USR1; setsid ./work "$slot" & while :; do wait; done`)
	c.launch("zooctl elect run $P --")
	for i, s := range []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1} {
		c.signalHolder(s)
		c.until("the reload", func() bool { return len(c.read("reloads")) > i })
	}
	c.signalHolder(syscall.SIGTERM)
	c.await("slot-a/terms")
}

func TestWorkerOutlivesAllJobsWhoseGuardsWereKilled(t *testing.T) {
	c := underPipeline(t, "")
	c.run(`printf 'a\nb\n' | zooctl queue push $P --lines; mkdir slot-a slot-b`)
	c.holder(`zooctl queue work $P -j 2 -- sh -c 'exec ./work slot-$ZOOCTL_ITEM'`)
	c.start("./line")
	c.await("slot-a/started")
	c.await("slot-b/started")
	c.killGuard()
	c.until("both warnings", func() bool { return strings.Count(c.read("stderr"), "was killed") == 2 })
	c.touch("slot-a/finish")
	c.until("the end of zooctl", func() bool { return !c.holderLives() })
	if c.works("slot-b") {
		t.Error("zooctl has left a job behind")
	}
}

func TestLockStaysIfGuardAndHolderAreKilled(t *testing.T) {
	c := underPipeline(t, `./work "$slot"; exit`)
	c.launch("zooctl lock run $P --grace 9s --")
	c.killGuard()
	c.await("slot-a/terms")
	c.signalHolder(syscall.SIGKILL)
	c.run("zooctl lock run $P -w 2s -E 0 -- false")
}

// TestGuardActsAlthoughNobodyReadsItsReports: each stop of the command is a report to the stopped holder.
func TestGuardActsAlthoughNobodyReadsItsReports(t *testing.T) {
	c := underPipeline(t, `echo $$ > pid; exec ./work "$slot"`)
	c.launch("zooctl lock run $P --session-timeout 20s --")
	c.signalHolder(syscall.SIGSTOP)
	c.run(fmt.Sprintf(`mkfifo pause; for i in {1..600}; do
		kill -STOP %[1]s || break; read -rt 0.003 <> pause || :; kill -CONT %[1]s || break
	done; zooctl lock run $P -- ./job`, strings.TrimSpace(c.read("pid"))))
	if c.exists("slot-a/overlap") {
		t.Error("the next holder has started beside the job")
	}
}

func TestJobIsEndedUnderAForeignProc(t *testing.T) {
	c := underPipeline(t, "")
	c.run(`status=0; timeout -s KILL 60 unshare --pid --fork --kill-child zooctl lock run $P --max-hold 1s -- sh -c 'sleep 1000; exit' || status=$?
		[ $status = 75 ]`)
}
