//go:build unix

package watchdog

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
)

// slots tracks the additional links of a watchdog that runs jobs in parallel. Such a watchdog runs no job on
// its first link.
type slots struct {
	serving sync.WaitGroup
	lostJob atomic.Bool // both a job's subreaper and the owner were killed
}

// serveSlots adds a slot for the first request and for each further one. After the owner's death it waits for the
// slots, and reports whether each has seen its job end.
func serveSlots(first Request, further <-chan Request) (allJobsEnded bool) {
	leaveOrphansToOwner() // the owner terminates a job whose subreaper is killed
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
	return !all.lostJob.Load()
}

// add starts serving the link passed in an AddSlot request.
func (all *slots) add(r Request) {
	if fd := r.Job.Files[0]; fd >= 0 { // otherwise the owner finds the link closed
		all.serving.Go(func() { all.serve(openLink(fd)) })
	}
}

func (all *slots) serve(link *Link) {
	requests := receiveAll(link)
	report, finish := reporter(link)
	s := NewSupervisor(requests, report, nil)
	s.inSlot = true
	closed := false
	for r := range requests {
		switch {
		case r.Kind == Start:
			allowStops(r.Job)
			if s.Run(r.Job, r.Lease); s.lostJob {
				finish()
			}
		case r.Kind == CloseSlot:
			closed = true
			s.stopSubreaper()
			finish()
		}
	}
	if s.lostJob && !closed {
		all.lostJob.Store(true)
	}
	s.Close()
	finish()
	_ = link.Close()
}

// startInSubreaper starts a job in a slot and returns the result. If the subreaper dies meanwhile, it sets
// lostJob instead.
func (s *Supervisor) startInSubreaper(job Job, f *processTree) Report {
	if s.subreaper != nil && !(s.subreaper.isAlive() && s.subreaper.hasRoomFor(job)) {
		s.stopSubreaper()
	}
	if s.subreaper == nil {
		var err error
		if s.subreaper, err = startSubreaper(job); errors.Is(err, syscall.EAGAIN) {
			return failure(Failed, err)
		} else if err != nil {
			return failure(Unfit, err)
		}
	}
	s.subreaper.startJob(job)
	for {
		select {
		case e := <-s.subreaper.events:
			if e.errno != 0 {
				s.stopSubreaper() // free a process in case the process limit was reached
				return failure(Failed, e.errno)
			}
			f.subreaper, f.mainPID, f.group = s.subreaper, int(e.mainPID), int(e.group)
			return Report{Kind: Started, First: f.mainPID, Group: f.group, Keeper: s.subreaper.pid}
		case <-s.sigchld:
			if s.lostJob = !s.subreaper.isAlive(); s.lostJob {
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
