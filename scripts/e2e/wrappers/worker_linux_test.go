package wrappers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// workers has one entry for "zooctl queue" and one for "zooctl pool". The submit field is a command that adds one work
// item. The work field is a command that processes the item. Retries are disabled.
var workers = []struct{ submit, work string }{
	{"zooctl queue push $P item", "zooctl queue work $P --tries 1"},
	{"echo item | zooctl pool submit $P --lines --tries 1", "zooctl pool worker $P"},
}

func TestOnlyInterruptedJobsAreRetriedAfterWorkerShutdown(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	drain := func(f *fixture) {
		f.signalHolder(syscall.SIGTERM)
		f.until("the drain", func() bool { return strings.Contains(f.read("stderr"), "another signal") })
		f.touch("finish")
	}

	stopUnit := func(f *fixture) { // like systemd, send SIGTERM to the main process first and then to the others
		pid, _ := f.holderPIDs()
		all := testproc.WithEnvironment("FIXTURE=" + f.dir + "\x00")
		f.signalHolder(syscall.SIGTERM)
		for _, p := range all {
			if p.PID != pid {
				_ = syscall.Kill(p.PID, syscall.SIGTERM) // short-lived processes may have exited
			}
		}
	}

	for _, w := range workers {
		for _, c := range []struct {
			name, trap string
			stop       func(*fixture)
			runsAgain  bool
		}{
			{"killed", "-", stopUnit, true},
			{"fails in its trap", "exit 1", stopUnit, true},
			{"signalled before the worker", "exit 1", (*fixture).stopUnit, true},
			{"succeeds in its trap", "exit 0", stopUnit, true},
			{"succeeds before the worker is signalled", "exit 0", (*fixture).stopUnit, true},
			{"fails during a drain", "-", drain, false},
		} {
			t.Run(w.work+","+c.name, func(t *testing.T) {
				t.Parallel()
				f := newLockFixture(t, servers, false)
				f.run(w.submit)
				f.script("job", "trap '"+c.trap+"' TERM; "+steps["slow"])
				f.writeHolder(w.work + " -- ./job")

				f.start("trap : TERM; ./line; echo $? > status")
				f.await("ready")

				c.stop(f)
				f.until("the worker's exit", func() bool { return f.read("status") != "" })

				f.run(w.work + " --until-empty -- touch again")
				assert.Equal(t, c.runsAgain, f.exists("again"), "whether the item ran again")
				assert.Equal(t, "0\n", f.read("status"), "the worker's exit code")
			})
		}
	}
}

func TestCtrlZSuspendsWorkerOnlyWhenIdle(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, w := range workers {
		t.Run(w.work, func(t *testing.T) {
			t.Parallel()
			f := newLockFixture(t, servers, false)
			f.run(w.submit)
			f.startShell()
			f.terminal.Send(w.work + " -- ./slow\r")
			f.await("ready")

			f.terminal.Send("\x1a")
			f.terminal.Expect("not stopped")

			f.touch("finish")
			f.until("the idle worker to stop", func() bool {
				f.terminal.Send("\x1a")
				return strings.Contains(f.output(), "Stopped")
			})
		})
	}
}

// The test counts the worker's read system calls instead of measuring CPU time, which depends on the machine's load.
func TestQueueWorkerOnATerminalDoesNotScanProcfsExcessively(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	const jobs = 30
	reads := func(prefix string) (n int) {
		f := newFixture(t, servers)
		f.run(fmt.Sprintf("seq %d | zooctl queue push $P --lines", jobs))
		f.writeHolder(fmt.Sprintf("zooctl queue work $P -j %d -- sh -c 'sleep 2; echo >> log'", jobs))

		f.startShell()
		f.terminal.Send(prefix + " ./line\r")
		f.until("all jobs", func() bool { return len(f.read("log")) == jobs })

		f.run(`read pid _ < pids; grep syscr /proc/$pid/io > reads`)
		_, err := fmt.Sscanf(f.read("reads"), "syscr: %d", &n)
		require.NoError(f.t, err)
		return n
	}

	without, with := reads("setsid -w"), reads("")
	assert.LessOrEqual(t, with, 5*without, "read calls on a terminal, compared with %d without one", without)
}
