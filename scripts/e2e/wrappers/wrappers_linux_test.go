package wrappers

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/shell/ptytest"
)

// trial is one combination of the dimensions.
type trial struct {
	*scene
	parent  parent
	child   child
	command command
	ending  ending

	proxy    *wiretest.Proxy // between the holder and the servers, if the lease is to be lost
	endsFrom time.Time       // no process is told to end before
}

func TestAllPairs(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	fits := func(row []int) bool { return endings[row[0]].fits(commands[row[1]]) }
	for _, row := range allPairs([]int{len(endings), len(commands), len(parents), len(children)}, fits) {
		c := trial{ending: endings[row[0]], command: commands[row[1]], parent: parents[row[2]], child: children[row[3]]}
		t.Run(fmt.Sprintf("%s,%s,under %s,with %s", c.ending.name, c.command.name, c.parent.name, c.child.name), func(t *testing.T) {
			t.Parallel()
			if c.ending.name == byItself {
				c.compareWithFlock(t, servers)
			} else {
				c.checkEnding(t, servers)
			}
		})
	}
}

// launch starts a holder under the parent, and waits until its job works.
func (c *trial) launch(line string) {
	c.script("job", job+c.child.line)
	c.holder(line + " ./job")
	script := c.parent.line + "\necho status $?; exec sleep 1000"
	if c.parent.name == onTerminal {
		c.terminal = ptytest.Start(c.t, c.bash(script))
	} else {
		c.start("exec > stdout 2>> stderr\n" + script)
	}
	c.await("slot-a/started")
}

// compareWithFlock checks that nothing shows the difference while zooctl has no reason to interfere.
func (c trial) compareWithFlock(t *testing.T, servers string) {
	result := func(line string) []string {
		c.scene = newScene(t, servers)
		c.launch(line)
		c.touch("slot-a/finish")
		last := "output"
		if c.child.name == "substitution" { // flock does not wait for it
			last = "last words"
		}
		c.until("the status and "+last, func() bool { return strings.Contains(c.output(), "status") && strings.Contains(c.output(), last) })
		if c.exists("slot-a/terms") {
			t.Errorf("%s: a healthy job has got SIGTERM", line)
		}
		return slices.Sorted(strings.Lines(c.output()))
	}
	if want, got := result("flock lockfile"), result("zooctl "+c.command.args+" --"); !slices.Equal(got, want) {
		t.Errorf("zooctl: %q\nflock:  %q", got, want)
	}
}

// checkEnding checks that the job gets SIGTERM and its whole grace, and is gone before the next holder starts.
func (c *trial) checkEnding(t *testing.T, servers string) {
	c.scene = newScene(t, servers)
	c.run(c.command.setup)
	line := "zooctl " + c.command.args + " " + c.ending.flags
	if c.ending.name == leaseLost {
		c.proxy = wiretest.NewProxy(t, clustertest.First(servers))
		line = "env ZOOCTL_SERVERS=" + c.proxy.Addr + " " + line
	}
	c.start(c.ending.before)
	c.endsFrom = time.Now().Add(c.ending.limit)
	c.launch(line + " --")
	if c.ending.name == keyTaken {
		c.await("slot-b/started")
	}
	if c.ending.cause != nil {
		c.endsFrom = time.Now() // before the rival starts, because a new shard member may take the key at once
	}
	if c.ending.name != keyTaken && c.command.next && c.ending.then == "" {
		c.start("zooctl " + c.command.args + " -- ./job")
	}
	if c.ending.cause != nil {
		c.ending.cause(c)
	}
	slot := c.awaitSigterm()
	c.start(c.ending.then)
	c.checkGrace(slot)
	if c.command.next || c.ending.name == "restart" {
		c.await(slot + "/next")
	} else {
		c.until("the end of zooctl", func() bool { return !c.holderLives() })
	}
	if c.exists(slot + "/overlap") {
		t.Error("the next holder has started beside the job")
	}
	if terms := len(c.read(slot + "/terms")); terms > 1 && !c.child.relays && c.ending.name != "guard killed" {
		t.Errorf("the job has got SIGTERM %d times", terms)
	}
}

func (c *trial) awaitSigterm() (slot string) {
	c.until("SIGTERM", func() bool {
		for _, slot = range []string{"slot-a", "slot-b"} {
			if c.exists(slot + "/terms") {
				return true
			}
		}
		if c.exists("slot-a/overlap") || !c.works("slot-a") {
			c.t.Fatalf("the job has got no SIGTERM; the next holder has started beside it: %v", c.exists("slot-a/overlap"))
		}
		return false
	})
	return slot
}

// checkGrace waits for the end of a job. One that was only asked to end decides itself when it does.
func (c *trial) checkGrace(slot string) {
	killed := c.ending.name == "zooctl killed"
	c.until("the end of the job", func() bool {
		if c.ending.name == bySignal && time.Since(c.endsFrom) > runner.DefaultGrace {
			c.touch(slot + "/finish")
		}
		holderLives, works := c.holderLives(), c.works(slot)
		if works && !holderLives && !killed {
			c.t.Fatal("zooctl has exited before its job")
		}
		return !works
	})
	if had := time.Since(c.endsFrom); had < runner.DefaultGrace {
		c.t.Errorf("the job had %v of its grace", had)
	}
}

// TestProcessThatMayNotBeSignalledIsNamed: without CAP_KILL, root is like a user whose job runs sudo.
func TestProcessThatMayNotBeSignalledIsNamed(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	c := trial{scene: newScene(t, servers), parent: parents[1], child: child{line: `setpriv --reuid nobody ./work "$slot"`}}
	c.proxy = wiretest.NewProxy(t, clustertest.First(servers))
	c.launch("setpriv --bounding-set -kill zooctl -z " + c.proxy.Addr + " lock run $P --quiet --session-timeout 20s --")
	c.proxy.Close()
	c.proxy.Sever()
	c.until("the warning", func() bool { return strings.Contains(c.read("stderr"), "not permitted to signal work (") })
	c.run("zooctl lock run $P -- true")
	if !c.holderLives() {
		t.Error("zooctl has exited before its job")
	}
	c.touch("slot-a/finish")
	c.until("status 79", func() bool { return strings.Contains(c.output(), "status 79") })
	if said := c.read("stderr"); strings.Contains(said, "exited before another client") || !strings.Contains(said, "may have taken over") {
		t.Error("zooctl does not admit the overlap")
	}

	// As advised, with all the rights of root: zooctl ends the job itself.
	hinttest.Values(t, "runner.runAsOwner", c.read("stderr"))
	c.scene = newScene(t, servers)
	c.launch("zooctl lock run $P --quiet --")
	c.run(`zooctl rm -r $P --yes`)
	c.until("status 79", func() bool { return strings.Contains(c.output(), "status 79") })
	if said := c.read("stderr"); strings.Contains(said, "not permitted") {
		t.Error(said)
	}
}

// TestStoppedHolderIsNoExcuse: the guard ends a job that has hidden, in time.
func TestStoppedHolderIsNoExcuse(t *testing.T) {
	servers := ensemble(t)
	t.Parallel()
	c := trial{scene: newScene(t, servers), parent: parents[1], child: children[2]}
	c.launch("zooctl lock run $P --session-timeout 20s --")
	c.signalHolder(syscall.SIGSTOP)
	c.run("zooctl lock run $P -- ./job")
	if c.exists("slot-a/overlap") || !c.exists("slot-a/terms") {
		t.Errorf("overlap: %v, SIGTERM: %v", c.exists("slot-a/overlap"), c.exists("slot-a/terms"))
	}
}
