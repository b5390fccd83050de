//go:build unix

package runner

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/reexec"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

const guardRole = "guard"

var _ = reexec.Register(guardRole, closeDeadOwnersSession)

// closeDeadOwnersSession is all that is left for a guard to do when it reaches main.
func closeDeadOwnersSession() int {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	var ticket ops.SessionHandle
	if json.Unmarshal([]byte(watchdog.TicketToClose), &ticket) != nil {
		return 1
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(ticket.Timeout, time.Second))
	defer cancel()
	if ticket.End(ctx) != nil {
		return 1 // the session will expire
	}
	return 0
}

// guardProcess is a guard, or one slot of a shared guard, seen from its owner.
type guardProcess struct {
	pid     int
	folder  string // its working directory, which jobs inherit
	link    *watchdog.Link
	inbox   chan watchdog.Report // closed when the guard has ended
	lastErr error                // of the link, once inbox is closed
	idleEnd *time.Timer          // while it is idle and has no session
	isSlot  bool
	keeper  int // the parent of a slot's last job
}

// startGuard starts a guard. files are its stdout and stderr.
func startGuard(ticket string, files [2]*os.File) (*guardProcess, error) {
	cmd, err := reexec.Command(guardRole, watchdog.Title(), watchdog.Environment())
	if err != nil {
		return nil, err
	}
	link, theirs, err := watchdog.NewLink(len(ticket))
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(theirs) }() // the guard has inherited it
	g := &guardProcess{link: link, folder: workingFolder(), inbox: make(chan watchdog.Report, maxPending)}
	// The guard finds the ticket even if this program is killed right after the start.
	if err = link.Send(&watchdog.Request{Kind: watchdog.KeepTicket, Ticket: ticket}); err == nil {
		g.pid, err = startChild(func() (int, error) {
			// A group of its own keeps it from signals to the group of this program. It stays in the
			// session, for the job's terminal.
			return syscall.ForkExec(cmd.Path, cmd.Args, &syscall.ProcAttr{
				Env: cmd.Env, Files: []uintptr{uintptr(theirs), files[0].Fd(), files[1].Fd()}, Sys: &syscall.SysProcAttr{Setpgid: true},
			})
		})
	}
	if err != nil {
		_ = link.Close()
		return nil, err
	}
	go g.receive() // ends with the guard, or through stop
	return g, nil
}

// addSlot returns a further slot of a guard that runs no job itself.
func (g *guardProcess) addSlot() (*guardProcess, error) {
	link, theirs, err := watchdog.NewLink(0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(theirs) }() // the request has a copy
	if err := g.send(watchdog.Request{Kind: watchdog.AddSlot, Job: watchdog.Job{Files: []int{theirs}}}); err != nil {
		_ = link.Close()
		return nil, err
	}
	slot := &guardProcess{pid: g.pid, folder: g.folder, link: link, inbox: make(chan watchdog.Report, maxPending), isSlot: true}
	go slot.receive() // ends with the guard, or through stop
	return slot, nil
}

// closeSlot has the guard kill the keeper of a slot, and waits for that. The keeper of a killed guard dies by itself.
func (g *guardProcess) closeSlot() {
	_ = g.send(watchdog.Request{Kind: watchdog.CloseSlot}) // the guard may have ended
	for alive := true; alive; {
		_, alive = g.awaitReport()
	}
	_ = g.link.Close()
	awaitDeath(g.keeper)
}

func workingFolder() string {
	folder, _ := syscall.Getwd() // it may be deleted
	return folder
}

func (g *guardProcess) receive() {
	defer close(g.inbox)
	for {
		var r watchdog.Report
		if g.lastErr = g.link.Receive(&r); g.lastErr != nil {
			return
		}
		g.inbox <- r
	}
}

func (g *guardProcess) send(r watchdog.Request) error {
	g.wake()
	return g.link.Send(&r)
}

// wake continues a guard that somebody has stopped: it could end nothing.
func (g *guardProcess) wake() { _ = syscall.Kill(g.pid, syscall.SIGCONT) }

// awaitReport returns the next report, or false if the guard has ended.
func (g *guardProcess) awaitReport() (watchdog.Report, bool) {
	for ticks := time.Tick(slowPoll); ; g.wake() {
		select {
		case r, alive := <-g.inbox:
			return r, alive
		case <-ticks:
		}
	}
}

func (g *guardProcess) reports() <-chan watchdog.Report { return g.inbox }

// missedRequest reports whether a guard that has ended is known not to have read the last request.
func (g *guardProcess) missedRequest() bool { return errors.Is(g.lastErr, syscall.ECONNRESET) }

// stop kills the guard and waits for it. Its children then have another parent.
func (g *guardProcess) stop() {
	if g.isSlot {
		g.closeSlot()
		return
	}
	_ = syscall.Kill(g.pid, syscall.SIGKILL) // it may have ended
	for {
		if _, err := syscall.Wait4(g.pid, nil, 0, nil); !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	forgetChild(g.pid)
	_ = g.link.Close()
	for range g.inbox { // until receive has ended
	}
}

// canTakeJob reports whether an idle guard still lives, and works in the folder of this program.
func (g *guardProcess) canTakeJob() bool { return g.lives() && g.folder == workingFolder() }

// lives reports whether a guard without a job has not ended.
func (g *guardProcess) lives() bool {
	select {
	case <-g.inbox:
		return false
	default:
		return true
	}
}

// stopAll stops guards side by side.
func stopAll(guards []*guardProcess) {
	for _, g := range guards {
		if !g.isSlot {
			_ = syscall.Kill(g.pid, syscall.SIGKILL)
		}
	}
	for _, g := range guards {
		g.stop()
	}
}
