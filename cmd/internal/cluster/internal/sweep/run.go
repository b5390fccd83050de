package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/localcluster"
)

// drainTimeout is how long the proxy waits for the last requests and replies after the command exits.
const drainTimeout = time.Second

var errTimeLimit = errors.New("the run exceeded its time limit")

// Outcome describes how one execution of the command ended.
type Outcome struct {
	ExitCode int    `json:"exit_code"`
	TimedOut bool   `json:"timed_out,omitempty"`
	Output   string `json:"output,omitempty"` // the end of stdout and stderr, interleaved

	NeverConnected bool `json:"never_connected,omitempty"` // no client tried to open a session through the proxy

	elapsed, timeout time.Duration
	usedFixtures     bool
	unsweptTests     []string
}

func (o *Outcome) failed() bool { return o.TimedOut || o.ExitCode != 0 }

// describe returns a phrase to print after "the command".
func (o *Outcome) describe() string {
	if o.TimedOut {
		return fmt.Sprintf("timed out after %v and was terminated", o.timeout)
	}
	return fmt.Sprintf("exited with code %d", o.ExitCode)
}

// listen opens a loopback port for each of n servers.
func (s *Sweep) listen(n int) (proxy.Listeners, error) {
	addresses := slices.Repeat([]string{"127.0.0.1:0"}, n)
	for i, port := range s.Ports {
		addresses[i] = fmt.Sprint("127.0.0.1:", port)
	}

	listeners, err := proxy.Listen(addresses, nil)
	switch {
	case tcp.IsAddrInUse(err):
		return nil, errtext.New(localcluster.ErrPortInUse, "the proxy %v", err)
	case err != nil: // for example a privileged port, or too many open files
		return nil, errtext.New(localcluster.ErrNotHere, "the proxy %v", err)
	}
	return listeners, nil
}

// runOnce runs the command on a fresh ensemble behind a proxy. A command that fails or hangs is not an error.
func (s *Sweep) runOnce(ctx context.Context, recorded *recorder, timeout time.Duration, rules ...*fault.Rule) (_ Outcome, err error) {
	if ctx.Err() != nil {
		return Outcome{}, context.Cause(ctx)
	}

	servers, remove, err := s.StartEnsemble(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer func() {
		if removeErr := remove(); err == nil {
			err = removeErr
		}
	}()

	listeners, err := s.listen(len(servers))
	if err != nil {
		return Outcome{}, err
	}
	defer listeners.Close()

	var output tailBuffer
	p := proxy.Start(listeners, proxy.Config{
		Servers: servers,
		Faults:  fault.NewInjector(rules, 0),
		Observe: recorded.observe,
		Problem: func(message string) { fmt.Fprintln(&output, "zooctl:", message) },
	})
	host, err := fixture.StartHost(ctx, p)
	if err != nil {
		p.Close(0)
		return Outcome{}, errtext.New(localcluster.ErrNotHere, "the proxy %v", err)
	}

	limited, cancel := context.WithTimeoutCause(ctx, timeout, errTimeLimit)
	defer cancel()
	began := time.Now()
	code, err := s.RunCommand(limited, host.Environment(s.Env), servers, listeners.Addresses(), &output)
	outcome := Outcome{ExitCode: code, TimedOut: errors.Is(err, errTimeLimit), elapsed: time.Since(began), timeout: timeout}

	p.Close(drainTimeout)
	host.Close()
	outcome.Output = output.String()
	outcome.usedFixtures = host.Used()
	outcome.unsweptTests = host.TestsWithoutProxy()
	outcome.NeverConnected = recorded.neverConnected()
	if err != nil && !outcome.TimedOut {
		return outcome, err
	}

	// Return an error if the sweep was interrupted. The same signal may have killed the command, and that
	// must not be blamed on the injected fault.
	return outcome, context.Cause(ctx)
}
