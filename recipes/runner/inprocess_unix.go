//go:build unix

package runner

import "github.com/zooctl/zooctl/recipes/runner/internal/watchdog"

// supervisor starts and terminates a job. It is either a watchdog process or a goroutine in this program.
type supervisor interface {
	send(watchdog.Request) error
	reports() <-chan watchdog.Report
}

// maxPending is the number of requests and reports that may wait for their reader.
const maxPending = 64

// inProcessSupervisor supervises a job that has no watchdog.
type inProcessSupervisor struct {
	requests chan watchdog.Request
	inbox    chan watchdog.Report
	done     chan struct{}
}

// superviseInProcess calls f in a goroutine, which ends after the last report of the job.
func superviseInProcess(job *adoption, f func(*watchdog.Supervisor)) *inProcessSupervisor {
	o := &inProcessSupervisor{make(chan watchdog.Request, maxPending), make(chan watchdog.Report, maxPending), make(chan struct{})}
	go func() {
		defer close(o.done)
		s := watchdog.NewSupervisor(o.requests, func(r watchdog.Report) { o.inbox <- r }, job.children)
		defer s.Close()
		f(s)
	}()
	return o
}

func (o *inProcessSupervisor) send(r watchdog.Request) error {
	select {
	case o.requests <- r:
	case <-o.done:
	}
	return nil
}

func (o *inProcessSupervisor) reports() <-chan watchdog.Report { return o.inbox }
