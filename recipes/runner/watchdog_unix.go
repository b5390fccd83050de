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

	"github.com/zooctl/zooctl/internal/sys/reexec"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

const watchdogRole = "guard"

var _ = reexec.Register(watchdogRole, closeDeadOwnersSession)

// closeDeadOwnersSession runs in a watchdog after the process that started it has died, and closes that
// process's ZooKeeper session. The watchdog does all its other work during package initialization, before
// main.
func closeDeadOwnersSession() int {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	var handle ops.SessionHandle
	if json.Unmarshal([]byte(watchdog.SessionToClose), &handle) != nil {
		return 1
	}
	ctx, cancel := context.WithTimeout(context.Background(), max(handle.Timeout, time.Second))
	defer cancel()
	if handle.End(ctx) != nil {
		return 1 // the session will expire
	}
	return 0
}

// watchdogProcess is this program's handle to a watchdog, or to a slot in a watchdog that parallel jobs
// share. A slot runs one job at a time.
type watchdogProcess struct {
	pid          int
	dir          string // its working directory, which jobs inherit
	link         *watchdog.Link
	inbox        chan watchdog.Report // closed when the watchdog exits
	lastErr      error                // the link's read error; valid once inbox is closed
	idleTimer    *time.Timer          // stops an idle watchdog that has no session
	isSlot       bool
	subreaperPID int // PID of the subreaper of the slot's last job
}

// startWatchdog starts a watchdog with files as its stdout and stderr.
func startWatchdog(handle string, files [2]*os.File) (*watchdogProcess, error) {
	cmd, err := reexec.Command(watchdogRole, watchdog.Title(), watchdog.Environment())
	if err != nil {
		return nil, err
	}

	link, childEnd, err := watchdog.NewLink(len(handle))
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(childEnd) }() // the watchdog has inherited it

	g := &watchdogProcess{link: link, dir: workingDir(), inbox: make(chan watchdog.Report, supervisorQueueSize)}
	// Send the session handle first, so that the watchdog has it even if this program is killed right after
	// the fork.
	if err = link.Send(&watchdog.Request{Kind: watchdog.SetSessionHandle, SessionHandle: handle}); err == nil {
		g.pid, err = startChild(func() (int, error) {
			// A separate process group shields the watchdog from signals to this program's group. It stays in
			// the same Unix session so that the job can use the terminal.
			return forkAsSubreaper(cmd.Path, cmd.Args, &syscall.ProcAttr{
				Env:   cmd.Env,
				Files: []uintptr{uintptr(childEnd), files[0].Fd(), files[1].Fd()},
				Sys:   &syscall.SysProcAttr{Setpgid: true},
			})
		})
	}
	if err != nil {
		_ = link.Close()
		return nil, err
	}

	go g.receive() // runs until the watchdog exits or stop is called
	return g, nil
}

// addSlot adds a slot to a shared watchdog, which runs jobs only in slots.
func (p *watchdogProcess) addSlot() (*watchdogProcess, error) {
	link, childEnd, err := watchdog.NewLink(0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(childEnd) }() // the watchdog receives its own copy of the descriptor

	if err := p.send(watchdog.Request{Kind: watchdog.AddSlot, Job: watchdog.Job{Files: []int{childEnd}}}); err != nil {
		_ = link.Close()
		return nil, err
	}

	slot := &watchdogProcess{pid: p.pid, dir: p.dir, link: link, inbox: make(chan watchdog.Report, supervisorQueueSize), isSlot: true}
	go slot.receive() // runs until the watchdog exits or stop is called
	return slot, nil
}

// closeSlot asks the watchdog to kill the slot's subreaper, and waits for it to exit. If the watchdog was
// killed, the subreaper dies with it.
func (p *watchdogProcess) closeSlot() {
	_ = p.send(watchdog.Request{Kind: watchdog.CloseSlot}) // the watchdog may have exited
	for alive := true; alive; {
		_, alive = p.awaitReport()
	}
	_ = p.link.Close()
	awaitProcessExit(p.subreaperPID)
}

func workingDir() string {
	dir, _ := syscall.Getwd() // "" if the directory has been deleted
	return dir
}

func (p *watchdogProcess) receive() {
	defer close(p.inbox)
	for {
		var r watchdog.Report
		if p.lastErr = p.link.Receive(&r); p.lastErr != nil {
			return
		}
		p.inbox <- r
	}
}

func (p *watchdogProcess) send(r watchdog.Request) error {
	p.wake()
	return p.link.Send(&r)
}

// wake resumes the watchdog in case it was suspended, since it could not terminate a job in that state.
func (p *watchdogProcess) wake() { _ = syscall.Kill(p.pid, syscall.SIGCONT) }

// awaitReport returns the next report, or false if the watchdog has exited.
func (p *watchdogProcess) awaitReport() (watchdog.Report, bool) {
	for ticks := time.Tick(slowPollInterval); ; p.wake() {
		select {
		case r, alive := <-p.inbox:
			return r, alive
		case <-ticks:
		}
	}
}

func (p *watchdogProcess) reports() <-chan watchdog.Report { return p.inbox }

// missedRequest reports whether the watchdog is known to have exited without reading the last request.
func (p *watchdogProcess) missedRequest() bool { return errors.Is(p.lastErr, syscall.ECONNRESET) }

// stop kills the watchdog and waits for it. Its children are reparented.
func (p *watchdogProcess) stop() {
	if p.isSlot {
		p.closeSlot()
		return
	}

	_ = syscall.Kill(p.pid, syscall.SIGKILL) // it may have exited
	for {
		if _, err := syscall.Wait4(p.pid, nil, 0, nil); !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	forgetChild(p.pid)

	_ = p.link.Close()
	for range p.inbox { // drain until the receive goroutine exits
	}
}

// canTakeJob reports whether an idle watchdog is alive and has the same working directory as this program.
func (p *watchdogProcess) canTakeJob() bool { return p.isAlive() && p.dir == workingDir() }

// isAlive reports whether an idle watchdog is still running.
func (p *watchdogProcess) isAlive() bool {
	select {
	case <-p.inbox:
		return false
	default:
		return true
	}
}

// stopAll stops watchdogs in parallel.
func stopAll(watchdogs []*watchdogProcess) {
	killAll(watchdogs)
	for _, g := range watchdogs {
		g.stop()
	}
}

// killAll kills watchdogs without waiting for them. It skips slots, whose watchdog is shared.
func killAll(watchdogs []*watchdogProcess) {
	for _, g := range watchdogs {
		if !g.isSlot {
			_ = syscall.Kill(g.pid, syscall.SIGKILL) // it may have exited
		}
	}
}
