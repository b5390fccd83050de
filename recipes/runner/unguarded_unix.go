//go:build unix

package runner

import "github.com/zooctl/zooctl/recipes/runner/internal/guard"

// supervisor starts and ends a job: a guard, or a goroutine of this program.
type supervisor interface {
	send(guard.Request) error
	reports() <-chan guard.Report
}

// maxPending is the number of requests and reports that may wait for their reader.
const maxPending = 64

// ownSupervisor supervises a job that has no guard.
type ownSupervisor struct {
	requests chan guard.Request
	inbox    chan guard.Report
	done     chan struct{}
}

// superviseHere calls f in a goroutine, which ends after the last report of the job.
func superviseHere(job *adoption, f func(*guard.Supervisor)) *ownSupervisor {
	o := &ownSupervisor{make(chan guard.Request, maxPending), make(chan guard.Report, maxPending), make(chan struct{})}
	go func() {
		defer close(o.done)
		s := guard.NewSupervisor(o.requests, func(r guard.Report) { o.inbox <- r }, job.children)
		defer s.Close()
		f(s)
	}()
	return o
}

func (o *ownSupervisor) send(r guard.Request) error {
	select {
	case o.requests <- r:
	case <-o.done:
	}
	return nil
}

func (o *ownSupervisor) reports() <-chan guard.Report { return o.inbox }
