package wrappers

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/runner"
)

// A scenario is a test case in which zooctl runs a child command. It specifies how zooctl and the command are started,
// and why the command is terminated.
type scenario struct {
	*fixture
	parent     parent
	child      child
	command    command
	stopReason stopReason

	proxy        *wiretest.Proxy // lets the test disconnect zooctl from the servers
	earliestStop time.Time       // the earliest time at which the job can have received SIGTERM
}

func TestJobsStopGracefullyUnderSudoCronAndOtherWrappers(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()

	fits := func(row []int) bool { return stopReasons[row[0]].appliesTo(commands[row[1]]) }
	for _, row := range allPairs([]int{len(stopReasons), len(commands), len(parents), len(children)}, fits) {
		c := scenario{stopReason: stopReasons[row[0]], command: commands[row[1]], parent: parents[row[2]], child: children[row[3]]}
		t.Run(fmt.Sprintf("%s,%s,under %s,with %s", c.stopReason.name, c.command.name, c.parent.name, c.child.name), func(t *testing.T) {
			t.Parallel()
			if c.stopReason.name == byItself {
				c.compareWithFlock(t, servers)
			} else {
				c.checkStop(t, servers)
			}
		})
	}
}

// launch runs a zooctl command line under the scenario's parent program, such as cron or sudo. It waits until zooctl's
// child command is running.
func (s *scenario) launch(line string) {
	s.script("job", job+s.child.line)
	s.writeHolder(line + " ./job")
	script := s.parent.line + "\necho status $?; exec sleep 1000"
	if s.parent.name == onTerminal {
		s.terminal = ptytest.Start(s.t, s.bash(script))
	} else {
		s.start("exec > stdout 2>> stderr\n" + script)
	}
	s.await("slot-a/started")
}

// compareWithFlock checks that a job that exits normally has the same output and exit code under zooctl as under
// flock.
func (s scenario) compareWithFlock(t *testing.T, servers string) {
	result := func(line string) []string {
		s.fixture = newFixture(t, servers)
		s.launch(line)
		s.touch("slot-a/finish")

		last := "output"
		if s.child.name == "substitution" { // flock does not wait for a process substitution
			last = "last words"
		}
		s.until("the status and "+last, func() bool { return strings.Contains(s.output(), "status") && strings.Contains(s.output(), last) })
		assert.NoFileExists(t, s.path("slot-a/terms"), "%s: a healthy job received SIGTERM", line)
		return slices.Sorted(strings.Lines(s.output()))
	}

	assert.Equal(t, result("flock lockfile"), result("zooctl "+s.command.args+" --"), "output with flock (expected) and zooctl (actual)")
}

// checkStop checks that the job receives SIGTERM, gets its full grace period, and exits before the next lock holder
// starts.
func (s *scenario) checkStop(t *testing.T, servers string) {
	s.fixture = newFixture(t, servers)
	s.run(s.command.setup)
	line := "zooctl " + s.command.args + " " + s.stopReason.flags
	if s.stopReason.name == leaseLost {
		s.proxy = wiretest.NewProxy(t, testzk.First(servers))
		line = "env ZOOCTL_SERVERS=" + s.proxy.Addr + " " + line
	}

	s.start(s.stopReason.before)
	s.earliestStop = time.Now().Add(s.stopReason.limit)
	s.launch(line + " --")
	if s.stopReason.name == keyTaken {
		s.await("slot-b/started")
	}

	if s.stopReason.cause != nil {
		s.earliestStop = time.Now() // record the time before a second zooctl starts, because that process may take over the shard immediately
	}
	if s.stopReason.name != keyTaken && s.command.next && s.stopReason.then == "" {
		s.start("zooctl " + s.command.args + " -- ./job")
	}
	if s.stopReason.cause != nil {
		s.stopReason.cause(s)
	}

	slot := s.awaitSigterm()
	s.start(s.stopReason.then)
	s.checkGrace(slot)

	if s.command.next || s.stopReason.name == "restart" {
		s.await(slot + "/next")
	} else {
		s.until("zooctl to exit", func() bool { return !s.holderIsAlive() })
	}
	assert.NoFileExists(t, s.path(slot+"/overlap"), "the next lock holder started while the job was running")
	if !s.child.relays && s.stopReason.name != "watchdog killed" {
		assert.LessOrEqual(t, len(s.read(slot+"/terms")), 1, "SIGTERMs that the job received")
	}
}

func (s *scenario) awaitSigterm() (slot string) {
	s.until("SIGTERM", func() bool {
		// Check this first. Otherwise the job could receive SIGTERM and exit between the two checks.
		isOver := s.exists("slot-a/overlap") || !s.isWorking("slot-a")

		for _, slot = range []string{"slot-a", "slot-b"} {
			if s.exists(slot + "/terms") {
				return true
			}
		}
		if isOver {
			s.t.Fatalf("the job exited or lost its lock without receiving SIGTERM; overlap with the next holder: %v", s.exists("slot-a/overlap"))
		}
		return false
	})
	return slot
}

// checkGrace checks that zooctl's child command stays alive for the whole grace period after SIGTERM. When the signal
// comes from the user, zooctl forwards it and never follows up with SIGKILL. In that case, checkGrace tells the command
// to exit.
func (s *scenario) checkGrace(slot string) {
	killed := s.stopReason.name == "zooctl killed"
	s.until("the job to exit", func() bool {
		if s.stopReason.name == bySignal && time.Since(s.earliestStop) > runner.DefaultGrace {
			s.touch(slot + "/finish")
		}
		holderIsAlive, isWorking := s.holderIsAlive(), s.isWorking(slot)
		if isWorking && !holderIsAlive && !killed {
			s.t.Fatal("zooctl has exited before its job")
		}
		return !isWorking
	})

	assert.GreaterOrEqual(s.t, time.Since(s.earliestStop), runner.DefaultGrace, "the job's grace period")
}

// The test runs zooctl without CAP_KILL and its child command as another user. This simulates an ordinary user whose
// command gains root privileges through sudo.
func TestWarningNamesProcessThatZooctlCannotKill(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	c := scenario{fixture: newFixture(t, servers), parent: parents[1], child: child{line: `setpriv --reuid nobody ./work "$slot"`}}
	c.proxy = wiretest.NewProxy(t, testzk.First(servers))
	c.launch("setpriv --bounding-set -kill zooctl -z " + c.proxy.Addr + " lock run $P --quiet --session-timeout 20s --")

	c.proxy.Close()
	c.proxy.Sever()
	c.until("the warning", func() bool { return strings.Contains(c.read("stderr"), "not permitted to signal work (") })

	c.run("zooctl lock run $P -- true")
	assert.True(t, c.holderIsAlive(), "zooctl must not exit before its job")

	c.touch("slot-a/finish")
	c.until("status 79", func() bool { return strings.Contains(c.output(), "status 79") })
	assert.NotContains(t, c.read("stderr"), "exited before another client", "zooctl's stderr")
	assert.Contains(t, c.read("stderr"), "may have taken over", "zooctl's stderr")

	// The warning advises running zooctl as a user who may signal the child command. Check that zooctl can terminate
	// the command when it has full root privileges.
	hinttest.Values(t, "runner.runAsOwner", c.read("stderr"))
	c.fixture = newFixture(t, servers)
	c.launch("zooctl lock run $P --quiet --")
	c.run(`zooctl rm -r $P --yes`)
	c.until("status 79", func() bool { return strings.Contains(c.output(), "status 79") })
	assert.NotContains(t, c.read("stderr"), "not permitted", "zooctl's stderr with full privileges")
}

// A suspended zooctl sends no pings, so it eventually loses its lock. Before that happens, a separate watchdog process
// must terminate the command that zooctl started. The test uses "su" to run that command as another user.
func TestSuspendingZooctlDoesNotLetCommandOutliveLock(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	c := scenario{fixture: newFixture(t, servers), parent: parents[1], child: children[2]}
	c.launch("zooctl lock run $P --session-timeout 20s --")

	c.signalHolder(syscall.SIGSTOP)
	c.run("zooctl lock run $P -- ./job")
	assert.NoFileExists(t, c.path("slot-a/overlap"), "the next lock holder started while the job was running")
	assert.FileExists(t, c.path("slot-a/terms"), "the job must receive SIGTERM")
}
