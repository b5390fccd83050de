//go:build unix

package runner

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/reexec"
)

const guardRole = "guard"

var _ = reexec.Register(guardRole, guardMain)

// guardMain runs the guard's process. While its owner lives, it only ends commands that the owner does not end
// in time because it is stopped.
func guardMain() int {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	orders := make(chan order)
	go func() { // ends with the owner, or with this process
		defer close(orders)
		lines := json.NewDecoder(bufio.NewReader(os.Stdin))
		for {
			var o order
			if lines.Decode(&o) != nil {
				return
			}
			orders <- o
		}
	}()
	g := guarding{commands: make(map[string]*guardedCommand)}
	timer := time.NewTimer(0)
	for {
		select {
		case o, ok := <-orders:
			if !ok {
				return g.inherit()
			}
			g.note(o)
		case <-timer.C:
		}
		timer.Reset(g.act())
	}
}

// guarding is the state of the guard.
type guarding struct {
	ticket   ops.Ticket
	owner    int
	commands map[string]*guardedCommand // by mark
}

// guardedCommand is a command that the guard may have to end.
type guardedCommand struct {
	order
	family
	killed bool // it has got SIGKILL
	dead   bool // no process was left after that
}

func (g *guarding) note(o order) {
	switch c := g.commands[o.Mark]; {
	case o.Ticket != nil:
		g.ticket = *o.Ticket
		g.owner = o.Owner
	case o.Gone:
		delete(g.commands, o.Mark)
	case c == nil:
		g.commands[o.Mark] = &guardedCommand{order: o, family: family{group: o.Group, mark: o.Mark, began: o.Began}}
	default:
		o.Told = o.Told || c.Told
		c.dead = c.dead && c.group == o.Group
		c.order, c.group = o, o.Group
	}
}

// act ends the commands whose time is up, and returns the time until the next one.
func (g *guarding) act() time.Duration {
	now, wait := ops.Awake(), time.Hour
	for _, c := range g.commands {
		switch {
		case c.Kill == 0, c.dead: // no limit, or nothing left
		case now >= c.Kill:
			c.dead = c.kill()
			wait = min(wait, maxPoll) // repeated, because the group may have new processes
		case now >= c.Term && !c.Told:
			c.term(0)
			fallthrough
		case c.Told:
			wait = min(wait, c.Kill-now)
		default:
			wait = min(wait, c.Term-now)
		}
	}
	return wait
}

// inherit ends every command, and then the session, after the owner has died.
func (g *guarding) inherit() int {
	end := ops.Awake() + g.ticket.Timeout
	g.awaitOwnersEnd()
	for _, c := range g.commands {
		if !c.Told {
			c.term(c.toldByKernel())
		}
		killAt := ops.Awake() + c.Grace
		if c.Kill == 0 || killAt < c.Kill {
			c.Kill = killAt
		}
	}
	for pause := minPoll; ; pause = min(2*pause, maxPoll) {
		for mark, c := range g.commands {
			if len(c.living()) == 0 {
				delete(g.commands, mark)
			}
		}
		if len(g.commands) == 0 {
			break
		}
		if ops.Awake() >= end {
			return 1 // the kernel cannot end them; the session has expired by now
		}
		time.Sleep(min(pause, max(g.act(), minPoll)))
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(end-ops.Awake(), time.Second))
	defer cancel()
	if g.ticket.End(ctx) != nil {
		return 1 // the session will expire
	}
	return 0
}

// exitTime limits the wait for an owner that is exiting.
const exitTime = time.Second

// awaitOwnersEnd waits until the guard has another parent. The kernel closes the pipe of a dying process first, and
// sends its commands SIGTERM later. A script must get that signal before its children do, or it takes their end for
// a finished step and starts the next one.
func (g *guarding) awaitOwnersEnd() {
	end := ops.Awake() + exitTime
	for pause := minPoll; os.Getppid() == g.owner && ops.Awake() < end; pause = min(2*pause, maxPoll) {
		time.Sleep(min(pause, max(g.act(), minPoll)))
	}
}

// term sends SIGTERM to the processes of the command, except for one.
func (c *guardedCommand) term(except int) {
	c.Told = true
	c.signalAll(syscall.SIGTERM, except)
}

// kill kills the processes of the command, and reports whether all have ended.
func (c *guardedCommand) kill() bool {
	if c.killed {
		return c.killRest()
	}
	c.killed = true
	c.signalAll(syscall.SIGKILL, 0)
	return len(c.known) == 0
}
