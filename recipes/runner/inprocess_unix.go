//go:build unix

package runner

import "github.com/zooctl/zooctl/recipes/runner/internal/watchdog"

// supervisor starts and terminates a job. It is either a watchdog process or a goroutine in this program.
type supervisor interface {
	send(watchdog.Request) error
	reports() <-chan watchdog.Report
}

// supervisorQueueSize is the capacity of the channels that carry a supervisor's requests and reports.
const supervisorQueueSize = 64

// inProcessSupervisor supervises a job that has no watchdog.
type inProcessSupervisor struct {
	requests chan watchdog.Request
	inbox    chan watchdog.Report
	done     chan struct{}
}

// superviseInProcess creates a supervisor in this process and passes it to f in a new goroutine. f must
// return after the job's final report.
func superviseInProcess(job *orphanTracker, f func(*watchdog.Supervisor)) *inProcessSupervisor {
	o := &inProcessSupervisor{make(chan watchdog.Request, supervisorQueueSize), make(chan watchdog.Report, supervisorQueueSize), make(chan struct{})}
	go func() {
		defer close(o.done)
		s := watchdog.NewSupervisor(o.requests, func(r watchdog.Report) { o.inbox <- r }, job.children)
		defer s.Close()
		f(s)
	}()
	return o
}

func (s *inProcessSupervisor) send(r watchdog.Request) error {
	select {
	case s.requests <- r:
	case <-s.done:
	}
	return nil
}

func (s *inProcessSupervisor) reports() <-chan watchdog.Report { return s.inbox }
