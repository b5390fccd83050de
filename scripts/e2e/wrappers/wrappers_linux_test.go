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
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/shell/ptytest"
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
func (c *scenario) launch(line string) {
	c.script("job", job+c.child.line)
	c.writeHolder(line + " ./job")
	script := c.parent.line + "\necho status $?; exec sleep 1000"
	if c.parent.name == onTerminal {
		c.terminal = ptytest.Start(c.t, c.bash(script))
	} else {
		c.start("exec > stdout 2>> stderr\n" + script)
	}
	c.await("slot-a/started")
}

// compareWithFlock checks that a job that exits normally has the same output and exit code under zooctl as under
// flock.
func (c scenario) compareWithFlock(t *testing.T, servers string) {
	result := func(line string) []string {
		c.fixture = newFixture(t, servers)
		c.launch(line)
		c.touch("slot-a/finish")
		last := "output"
		if c.child.name == "substitution" { // flock does not wait for a process substitution
			last = "last words"
		}
		c.until("the status and "+last, func() bool { return strings.Contains(c.output(), "status") && strings.Contains(c.output(), last) })
		assert.NoFileExists(t, c.path("slot-a/terms"), "%s: a healthy job received SIGTERM", line)
		return slices.Sorted(strings.Lines(c.output()))
	}
	assert.Equal(t, result("flock lockfile"), result("zooctl "+c.command.args+" --"), "output with flock (expected) and zooctl (actual)")
}

// checkStop checks that the job receives SIGTERM, gets its full grace period, and exits before the next lock holder
// starts.
func (c *scenario) checkStop(t *testing.T, servers string) {
	c.fixture = newFixture(t, servers)
	c.run(c.command.setup)
	line := "zooctl " + c.command.args + " " + c.stopReason.flags
	if c.stopReason.name == leaseLost {
		c.proxy = wiretest.NewProxy(t, clustertest.First(servers))
		line = "env ZOOCTL_SERVERS=" + c.proxy.Addr + " " + line
	}
	c.start(c.stopReason.before)
	c.earliestStop = time.Now().Add(c.stopReason.limit)
	c.launch(line + " --")
	if c.stopReason.name == keyTaken {
		c.await("slot-b/started")
	}
	if c.stopReason.cause != nil {
		c.earliestStop = time.Now() // record the time before a second zooctl starts, because that process may take over the shard immediately
	}
	if c.stopReason.name != keyTaken && c.command.next && c.stopReason.then == "" {
		c.start("zooctl " + c.command.args + " -- ./job")
	}
	if c.stopReason.cause != nil {
		c.stopReason.cause(c)
	}
	slot := c.awaitSigterm()
	c.start(c.stopReason.then)
	c.checkGrace(slot)
	if c.command.next || c.stopReason.name == "restart" {
		c.await(slot + "/next")
	} else {
		c.until("zooctl to exit", func() bool { return !c.holderIsAlive() })
	}
	assert.NoFileExists(t, c.path(slot+"/overlap"), "the next lock holder started while the job was running")
	if !c.child.relays && c.stopReason.name != "watchdog killed" {
		assert.LessOrEqual(t, len(c.read(slot+"/terms")), 1, "SIGTERMs that the job received")
	}
}

func (c *scenario) awaitSigterm() (slot string) {
	c.until("SIGTERM", func() bool {
		for _, slot = range []string{"slot-a", "slot-b"} {
			if c.exists(slot + "/terms") {
				return true
			}
		}
		if c.exists("slot-a/overlap") || !c.isWorking("slot-a") {
			c.t.Fatalf("the job exited or lost its lock without receiving SIGTERM; overlap with the next holder: %v", c.exists("slot-a/overlap"))
		}
		return false
	})
	return slot
}

// checkGrace checks that zooctl's child command stays alive for the whole grace period after SIGTERM. When the signal
// comes from the user, zooctl forwards it and never follows up with SIGKILL. In that case, checkGrace tells the command
// to exit.
func (c *scenario) checkGrace(slot string) {
	killed := c.stopReason.name == "zooctl killed"
	c.until("the job to exit", func() bool {
		if c.stopReason.name == bySignal && time.Since(c.earliestStop) > runner.DefaultGrace {
			c.touch(slot + "/finish")
		}
		holderIsAlive, isWorking := c.holderIsAlive(), c.isWorking(slot)
		if isWorking && !holderIsAlive && !killed {
			c.t.Fatal("zooctl has exited before its job")
		}
		return !isWorking
	})
	assert.GreaterOrEqual(c.t, time.Since(c.earliestStop), runner.DefaultGrace, "the job's grace period")
}

// The test runs zooctl without CAP_KILL and its child command as another user. This simulates an ordinary user whose
// command gains root privileges through sudo.
func TestWarningNamesProcessThatZooctlCannotKill(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	c := scenario{fixture: newFixture(t, servers), parent: parents[1], child: child{line: `setpriv --reuid nobody ./work "$slot"`}}
	c.proxy = wiretest.NewProxy(t, clustertest.First(servers))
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
