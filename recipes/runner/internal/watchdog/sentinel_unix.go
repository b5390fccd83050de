//go:build unix

package watchdog

import (
	"syscall"

	"github.com/zooctl/zooctl/internal/sys/sentinel"
	"github.com/zooctl/zooctl/recipes/runner/internal/shutdown"
)

// observer tracks one of a job's signal sentinels: an idle process that reveals which signals the job
// receives. Most signals terminate the sentinel, so it is restarted for as long as it is wanted.
type observer struct {
	*sentinel.Sentinel // nil while none is running

	wanted bool
	group  int
}

func (t *processTree) observers() [2]*observer {
	return [2]*observer{&t.terminalObserver, &t.unitObserver}
}

// observerOf returns the observer whose sentinel has the given PID, or nil.
func (t *processTree) observerOf(pid int) *observer {
	for _, o := range t.observers() {
		if o.Sentinel != nil && o.PID == pid {
			return o
		}
	}
	return nil
}

// maintainSentinels starts and dismisses sentinels as needed. The job continues if none can be started.
func (t *processTree) maintainSentinels() {
	if t.terminalObserver.Sentinel != nil && (t.mainStatus != nil || t.terminalObserver.group != t.commandGroup()) {
		t.terminalObserver.Dismiss()
	}

	// Keep the unit sentinel until the whole job has exited, because systemd may terminate the main process
	// before it signals the sentinel and the other processes.
	if t.unitObserver.Sentinel != nil && t.mainStatus != nil && len(t.liveProcesses(shutdown.Everyone)) == 0 {
		t.unitObserver.Dismiss()
	}

	for _, o := range t.observers() {
		if !o.wanted || o.Sentinel != nil || t.mainStatus != nil {
			continue
		}

		options := sentinel.Options{Group: sentinel.OwnSession, Env: t.env}
		if o == &t.terminalObserver {
			options.Group, options.ForkName = t.commandGroup(), processName
			if t.roots != nil { // a fork of the owner must not be mistaken for a watchdog
				options.ForkName = "sentinel"
			}
		}

		var err error
		o.Sentinel, err = sentinel.Start(options)
		o.wanted, o.group = err == nil, options.Group
	}
}

// commandGroup returns the current process group of the main process.
func (t *processTree) commandGroup() int {
	if group, err := syscall.Getpgid(t.mainPID); err == nil && t.mainPID > 0 {
		return group
	}
	return t.group
}

// recordSentinel records that a sentinel has seen signal s or has exited.
func (t *processTree) recordSentinel(o *observer, s syscall.Signal, exited bool) {
	// Accept SIGTERM only from the unit sentinel, and other signals only from the terminal sentinel. A job's
	// 'kill 0' does not mean that systemd is stopping the unit, and a signal to the whole unit is not a
	// keypress.
	if s != 0 && (s == syscall.SIGTERM) == (o == &t.unitObserver) {
		t.observedSignals = append(t.observedSignals, s)
	}
	if exited {
		// Do not restart a sentinel that failed or was terminated with the job, because that could loop.
		syscallErr := s == 0 && !o.IsDismissed()
		o.wanted = o.wanted && !syscallErr && s != syscall.SIGTERM && s != syscall.SIGKILL
		o.Sentinel = nil
	}
}

// awaitsSentinel reports whether a sentinel was asked to exit and is still running.
func (t *processTree) awaitsSentinel() bool {
	return t.terminalObserver.IsDismissed() || t.unitObserver.IsDismissed()
}

func (t *processTree) killSentinels() {
	for _, o := range t.observers() {
		if o.Sentinel != nil {
			_ = syscall.Kill(o.PID, syscall.SIGKILL) // signalling our own child cannot fail
			o.Finish()
			o.Sentinel = nil
		}
	}
}
