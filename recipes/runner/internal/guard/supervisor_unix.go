//go:build unix

package guard

import (
	"cmp"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/recipes/runner/internal/ending"
)

// There is no event for a process that leaves its group, or for the end of another process's child.
const (
	minPoll = 200 * time.Microsecond
	maxPoll = 250 * time.Millisecond
)

// Supervisor runs one job at a time. In a guard, every child of the process belongs to the job.
type Supervisor struct {
	requests <-chan Request // closed when the owner has died
	report   func(Report)
	roots    func() []int
	sigchld  chan os.Signal
	enclosed chan os.Signal // gets enclosingEnd, in a guard
}

// NewSupervisor returns a supervisor. Outside a guard, roots returns those children of this process
// that belong to the job, and the supervisor must be closed.
func NewSupervisor(requests <-chan Request, report func(Report), roots func() []int) *Supervisor {
	s := &Supervisor{requests: requests, report: report, roots: roots, sigchld: make(chan os.Signal, 1)}
	signal.Notify(s.sigchld, syscall.SIGCHLD)
	if s.inGuard() {
		s.enclosed = make(chan os.Signal, 1)
		signal.Notify(s.enclosed, enclosingEnd)
	}
	return s
}

// Close frees the supervisor.
func (s *Supervisor) Close() { signal.Stop(s.sigchld) }

func (s *Supervisor) inGuard() bool { return s.roots == nil }

// Run starts a job, and returns when it is over. The goroutine must be locked to its thread: Linux
// sends the parent-death signal when the thread that forked ends (golang.org/issue/27505).
func (s *Supervisor) Run(job Job, lease ending.Lease) {
	for range len(s.enclosed) { // it was meant for an earlier job
		<-s.enclosed
	}
	f := &family{roots: s.roots}
	err := s.start(job, f)
	if err != nil {
		errno, _ := err.(syscall.Errno) //nolint:errorlint // system calls return it bare
		s.report(Report{Kind: Failed, Errno: errno})
		return
	}
	s.report(Report{Kind: Started, First: f.first, Group: f.group})
	s.supervise(f, ending.New(job.Rules, lease))
}

// EndOrphans ends a job whose guard was killed. Its status is lost with the guard.
func (s *Supervisor) EndOrphans(group int, rules ending.Rules, lease ending.Lease) {
	m := ending.New(rules, lease)
	m.End(Now())
	m.FirstEnded(Now(), 0)
	s.supervise(&family{group: group, roots: s.roots, status: new(syscall.WaitStatus(syscall.SIGKILL))}, m)
}

func (s *Supervisor) start(job Job, f *family) (err error) {
	attr := &syscall.ProcAttr{Dir: job.Dir, Env: job.Env, Sys: &syscall.SysProcAttr{Setpgid: true}}
	for _, fd := range job.Files[:3] {
		attr.Files = append(attr.Files, uintptr(fd))
	}
	if len(job.Files) > 3 {
		attr.Sys.Foreground, attr.Sys.Ctty = true, job.Files[3]
	}
	dieWithParent(attr.Sys, syscall.SIGKILL)
	if s.inGuard() {
		defer closeAll(job.Files)
		if slices.Contains(job.Files, -1) {
			return syscall.EMFILE
		}
		dieWithParent(attr.Sys, syscall.SIGTERM) // the owner does the rest
		f.leader = deadLeader()
		attr.Sys.Pgid = f.leader
	}
	f.first, err = syscall.ForkExec(job.Path, job.Argv, attr)
	f.group = cmp.Or(f.leader, f.first)
	if err != nil || !job.Terminal { // an interactive shell leaves the group, and returns the terminal to it at its end
		f.reapLeader()
	}
	return err
}

func closeAll(fds []int) {
	for _, fd := range fds {
		_ = syscall.Close(fd) // nothing was written
	}
}

func (s *Supervisor) supervise(f *family, m *ending.Machine) {
	requests := s.requests
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	var polling time.Duration // since when
	for {
		now := Now()
		step := m.Step(now, f.left())
		s.perform(f, step)
		if step.Over {
			s.report(Report{Kind: Over, Status: *f.status, Childless: f.childless})
			return
		}
		wait := time.Hour
		if step.Next > 0 {
			wait = step.Next - now
		}
		if step.Polls {
			if polling == 0 {
				polling = now
			}
			wait = min(wait, min(max((now-polling)/4, minPoll), maxPoll))
		}
		timer.Reset(wait)
		select {
		case r, ok := <-requests:
			if !ok {
				requests, r.Kind = nil, End
			}
			apply(m, r)
		case <-s.enclosed:
			m.EnclosingJobEnds()
		case <-s.sigchld:
		case <-timer.C:
		}
		s.reap(f, m)
	}
}

func apply(m *ending.Machine, r Request) {
	switch r.Kind {
	case Renew:
		m.Lease = r.Lease
	case Forward:
		m.Signal(Now(), r.Signal)
	case End:
		m.End(Now())
	}
}

// reap collects dead children, and handles what has happened to the first process.
func (s *Supervisor) reap(f *family, m *ending.Machine) {
	for _, status := range f.reap() {
		if !status.Stopped() {
			var diedOf syscall.Signal
			if status.Signaled() {
				diedOf = status.Signal()
			}
			m.FirstEnded(Now(), diedOf)
		}
		if !f.childless { // otherwise Over follows at once
			s.report(Report{Kind: Changed, Status: status})
		}
	}
}

func (s *Supervisor) perform(f *family, step ending.Step) {
	for _, notice := range step.Notices {
		r := Report{Kind: Decided, Notice: notice}
		switch notice {
		case ending.EndingLeftovers:
			r.Names = f.names(step.Sends[len(step.Sends)-1].To)
		case ending.Waiting, ending.DaemonsLiveOn:
			if r.Names = f.names(ending.Everyone); len(r.Names) == 0 {
				continue
			}
		}
		s.report(r)
	}
	for _, send := range step.Sends {
		if refused := f.signal(send); len(refused) > 0 {
			s.report(Report{Kind: Unsignalled, Names: refused})
		}
	}
}
