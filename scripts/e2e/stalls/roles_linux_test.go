package stalls

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/recipes/shard"
)

// A role is a command in a certain position.
type role struct {
	name, script      string
	isService, prints bool // describe the job

	// setUp starts the hosts. demand creates work that involves the broken hosts, and isDone detects its completion.
	setUp func(*cell) (demand func(), isDone func() bool)
}

func (r role) isIn(list string) bool {
	return slices.ContainsFunc(strings.Fields(list), func(name string) bool { return strings.HasSuffix(r.name, name) })
}

const (
	lockRun      = "exec $Z lock run $P -- $JOB"
	semaphoreRun = "exec $Z semaphore run $P --permits 1 -- $JOB"
	electRun     = "exec $Z elect run $P --rejoin -- $JOB"
	poolWorker   = "exec $Z pool worker $P -j 2 --limit 5s -- $JOB"
)

var roles = []role{
	{name: "shard", script: "exec $Z pool shard $P a b c d --name $NAME -- $JOB", isService: true, prints: true, setUp: shards},
	{name: "dispatcher", script: poolWorker, prints: true, setUp: workers},
	{name: "worker", script: poolWorker, prints: true, setUp: workers},
	{name: "queue", script: "exec $Z queue work $P -j 2 --limit 5s -- $JOB", prints: true, setUp: workers},
	{name: "lock-holder", script: lockRun, isService: true, setUp: holders},
	{name: "semaphore-holder", script: semaphoreRun, isService: true, setUp: holders},
	{name: "elect-holder", script: electRun, isService: true, setUp: holders},
	{name: "script-holder", script: "lock=$($Z lock hold $P --pid $$); exec $JOB", isService: true, setUp: holders},
	{name: "lock-waiter", script: lockRun, isService: true, setUp: waiters},
	{name: "semaphore-waiter", script: semaphoreRun, isService: true, setUp: waiters},
	{name: "elect-waiter", script: electRun, isService: true, setUp: waiters},
	{name: "group", script: "exec $Z group join $P $NAME -- $JOB", isService: true, setUp: group},
	{name: "barrier", script: "exec $Z barrier run $P -n 3 -- $JOB", setUp: barrier},
	{name: "mirror", script: "exec $Z mirror $P copy -- $JOB", prints: true, setUp: mirrors},
}

func countInputs(jobs ...[]job) int {
	inputs := make(map[string]bool)
	for _, j := range slices.Concat(jobs...) {
		inputs[j.input] = true
	}
	return len(inputs)
}

func (h *host) startAndAwaitJob() {
	h.launch()
	testwait.Until(h.t, "a job has started on "+h.name, func() bool { return len(h.jobs()) > 0 })
}

func shards(c *cell) (func(), func() bool) {
	c.sick.startAndAwaitJob()
	c.peer.startAndAwaitJob()

	var killed []job
	allRun := func() bool {
		running := slices.Concat(c.sick.runningJobs(), c.peer.runningJobs())
		return countInputs(slices.DeleteFunc(running, func(j job) bool { return slices.Contains(killed, j) })) == 4
	}

	owners := shard.Divide([]string{"a", "b", "c", "d"}, []string{"sick", "peer"})
	isBalanced := func() bool {
		isMisplaced := func(h *host) bool {
			return slices.ContainsFunc(h.runningJobs(), func(j job) bool { return owners[j.input] != h.name })
		}
		return !isMisplaced(c.sick) && !isMisplaced(c.peer) && allRun()
	}
	testwait.Until(c.t, "the keys are divided", isBalanced)

	return func() {
			for _, h := range c.broken {
				killed = append(killed, h.runningJobs()...)
				h.killJobs()
			}
		}, func() bool {
			return isBalanced() || (c.mode == "permanent" && allRun())
		}
}

func workers(c *cell) (func(), func() bool) {
	const items = 6
	first, second, push := c.sick, c.peer, []string{"pool", "submit"}
	switch c.role.name {
	case "worker":
		first, second = second, first
	case "queue":
		push = []string{"queue", "push"}
	}
	if c.fault.name == "nproc" && c.role.name != "queue" { // a task that never starts must not use its only attempt
		c.zooctl("pool", "init", c.path, "--tries", "1")
	}

	for _, h := range []*host{first, second} {
		h.start()
		testwait.Until(c.t, h.name+" is a candidate", func() bool {
			n := len(c.owners(c.path + "/leader"))
			return n == 2 || (n == 1 && h == first) || c.role.name == "queue"
		})
	}

	return func() {
			for i := range items {
				c.zooctl(push[0], push[1], c.path, fmt.Sprint(i))
			}
		}, func() bool {
			tasks, _, err := c.admin.Exists(c.t.Context(), c.path+"/tasks")
			hasCrashed := c.sick.ranOutOfThreads() || c.peer.ranOutOfThreads() // a crash does use an attempt
			return err == nil && tasks.NumChildren == 0 && (hasCrashed || countInputs(c.sick.jobs(), c.peer.jobs()) == items)
		}
}

func holders(c *cell) (func(), func() bool) {
	c.sick.startAndAwaitJob()
	c.peer.start()
	return c.sick.killJobs, func() bool { return len(c.peer.jobs()) > 0 }
}

func waiters(c *cell) (func(), func() bool) {
	holder := c.newHost("third")
	holder.startAndAwaitJob()
	c.sick.start()
	c.peer.start()
	return func() { holder.process.Process.Signal(syscall.SIGTERM) }, func() bool { return countInputs(c.sick.jobs(), c.peer.jobs()) > 0 }
}

func group(c *cell) (func(), func() bool) {
	c.sick.startAndAwaitJob()
	c.peer.startAndAwaitJob()
	sessions := c.owners(c.path)
	return func() {}, func() bool { return maps.Equal(c.owners(c.path), sessions) || c.sick.ranOutOfThreads() } // a member never steps aside
}

func barrier(c *cell) (func(), func() bool) {
	c.sick.start()
	c.peer.start()
	last := c.newHost("third")
	return last.launch, last.exited.Load
}

func mirrors(c *cell) (func(), func() bool) {
	c.zooctl("create", c.path+"/f", "1")
	c.sick.startAndAwaitJob()
	c.peer.startAndAwaitJob()
	return func() { c.zooctl("set", c.path+"/f", "2") }, func() bool { return len(c.peer.jobs()) > 1 }
}
