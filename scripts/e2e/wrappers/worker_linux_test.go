package wrappers

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testproc"
)

// workers each get one item with a single attempt.
var workers = []struct{ submit, work string }{
	{"zooctl queue push $P item", "zooctl queue work $P --tries 1"},
	{"echo item | zooctl pool submit $P --lines --tries 1", "zooctl pool worker $P"},
}

func TestStopRefundsOnlyAttemptsThatItInterrupts(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	drain := func(s *scene) {
		s.signalHolder(syscall.SIGTERM)
		s.until("the drain", func() bool { return strings.Contains(s.read("stderr"), "another signal") })
		s.touch("finish")
	}
	stopUnit := func(s *scene) { // as systemd does: the main process first, then the others
		pid, _ := s.holderPIDs()
		all := testproc.WithEnvironment("SCENE=" + s.dir + "\x00")
		s.signalHolder(syscall.SIGTERM)
		for _, p := range all {
			if p.PID != pid {
				_ = syscall.Kill(p.PID, syscall.SIGTERM) // a sleep may have exited
			}
		}
	}
	for _, w := range workers {
		for _, c := range []struct {
			name, trap string
			stop       func(*scene)
			runsAgain  bool
		}{
			{"killed", "-", stopUnit, true},
			{"fails in its trap", "exit 1", stopUnit, true},
			{"signalled before the worker", "exit 1", (*scene).stopUnit, true},
			{"succeeds in its trap", "exit 0", stopUnit, false},
			{"fails during a drain", "-", drain, false},
		} {
			t.Run(w.work+","+c.name, func(t *testing.T) {
				t.Parallel()
				s := stage(t, servers, false)
				s.run(w.submit)
				s.script("job", "trap '"+c.trap+"' TERM; "+steps["slow"])
				s.holder(w.work + " -- ./job")
				s.start("trap : TERM; ./line; echo $? > status")
				s.await("ready")
				c.stop(s)
				s.until("the worker's exit", func() bool { return s.read("status") != "" })
				s.run(w.work + " --until-empty -- touch again")
				if s.exists("again") != c.runsAgain || s.read("status") != "0\n" {
					t.Errorf("ran again: %v, want %v; the worker exited with %s", s.exists("again"), c.runsAgain, s.read("status"))
				}
			})
		}
	}
}

func TestCtrlZSuspendsOnlyAnIdleWorker(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	for _, w := range workers {
		t.Run(w.work, func(t *testing.T) {
			t.Parallel()
			s := stage(t, servers, false)
			s.run(w.submit)
			s.prompt()
			s.terminal.Send(w.work + " -- ./slow\r")
			s.await("ready")
			s.terminal.Send("\x1a")
			s.terminal.Expect("not stopped")
			s.touch("finish")
			s.until("the idle worker to stop", func() bool {
				s.terminal.Send("\x1a")
				return strings.Contains(s.output(), "Stopped")
			})
		})
	}
}

// The worker's cost is counted in read calls, which unlike CPU time do not depend on the machine's load.
func TestWorkerOnATerminalDoesNotScanAllJobsForEach(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	const jobs = 30
	reads := func(prefix string) (n int) {
		s := newScene(t, servers)
		s.run(fmt.Sprintf("seq %d | zooctl queue push $P --lines", jobs))
		s.holder(fmt.Sprintf("zooctl queue work $P -j %d -- sh -c 'sleep 2; echo >> log'", jobs))
		s.prompt()
		s.terminal.Send(prefix + " ./line\r")
		s.until("all jobs", func() bool { return len(s.read("log")) == jobs })
		s.run(`read pid _ < pids; grep syscr /proc/$pid/io > reads`)
		_, err := fmt.Sscanf(s.read("reads"), "syscr: %d", &n)
		s.must(err)
		return n
	}
	if without, with := reads("setsid -w"), reads(""); with > 5*without {
		t.Errorf("%d reads on a terminal, %d without one", with, without)
	}
}
