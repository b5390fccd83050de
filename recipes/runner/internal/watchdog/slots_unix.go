//go:build unix

package watchdog

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
)

// slots tracks the slots of a watchdog that parallel jobs share. Each slot has its own link to the owner, and
// runs one job at a time. The watchdog's original link then carries only AddSlot requests.
type slots struct {
	serving         sync.WaitGroup
	jobMayBeRunning atomic.Bool // a job may still be running, because both its subreaper and the owner were killed
}

// serveSlots starts a slot for each AddSlot request. After the owner dies, it waits for all slots to finish,
// and reports whether all their jobs are known to have exited.
func serveSlots(first Request, further <-chan Request) (allJobsEnded bool) {
	SetSubreaper(false) // if a subreaper is killed, the owner must adopt its job in order to terminate it

	var all slots
	// This goroutine is initialising packages, so it is locked to its thread. On a busy machine each wakeup
	// may make Go start a thread, which is fatal at the process limit. Another goroutine therefore does the
	// work.
	all.serving.Go(func() {
		all.add(first)
		for r := range further {
			all.add(r)
		}
	})
	all.serving.Wait()
	return !all.jobMayBeRunning.Load()
}

// add starts serving the link passed in an AddSlot request.
func (ss *slots) add(r Request) {
	if fd := r.Job.Files[0]; fd >= 0 { // -1 means that the descriptor was dropped; the owner then reads EOF
		ss.serving.Go(func() { ss.serve(openLink(fd)) })
	}
}

// serve runs the jobs of one slot until the owner closes the link or dies.
func (ss *slots) serve(link *Link) {
	requests := receiveAll(link)
	report, finish := newReporter(link)
	s := NewSupervisor(requests, report, nil)
	s.inSlot = true

	closed := false
	for r := range requests {
		switch {
		case r.Kind == Start:
			enableTerminalStops(r.Job)
			if s.Run(r.Job, r.Lease); s.subreaperKilled {
				finish()
			}
		case r.Kind == CloseSlot:
			closed = true
			s.stopSubreaper()
			finish()
		}
	}

	if s.subreaperKilled && !closed {
		ss.jobMayBeRunning.Store(true)
	}

	s.Close()
	finish()
	_ = link.Close()
}

// startInSubreaper starts a job under the slot's subreaper, creating the subreaper if necessary, and returns
// the report for the owner. If the subreaper dies first, it sets subreaperKilled and the report is
// meaningless.
func (s *Supervisor) startInSubreaper(job Job, f *processTree) Report {
	if s.subreaper != nil && !(s.subreaper.isAlive() && s.subreaper.hasRoomFor(job)) {
		s.stopSubreaper()
	}
	if s.subreaper == nil {
		var err error
		if s.subreaper, err = startSubreaper(job); errors.Is(err, syscall.EAGAIN) {
			return failureReport(StartFailed, err)
		} else if err != nil {
			return failureReport(OutOfResources, err)
		}
	}

	s.subreaper.startJob(job)
	for {
		select {
		case e := <-s.subreaper.events:
			if e.errno != 0 {
				s.stopSubreaper() // free a process in case the process limit was reached
				return failureReport(StartFailed, e.errno)
			}
			f.subreaper = s.subreaper
			f.mainPID = int(e.mainPID)
			f.group = int(e.group)
			return Report{Kind: Started, First: f.mainPID, Group: f.group, Keeper: s.subreaper.pid}
		case <-s.sigchld:
			s.subreaperKilled = !s.subreaper.isAlive()
			if s.subreaperKilled {
				return Report{}
			}
		}
	}
}

func (s *Supervisor) stopSubreaper() {
	if s.subreaper != nil {
		s.subreaper.stop()
		s.subreaper = nil
	}
}
