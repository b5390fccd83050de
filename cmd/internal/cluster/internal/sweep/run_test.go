package sweep

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/outcome"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/localcluster"
)

func TestListenDistinguishesBusyPortFromInvalidPort(t *testing.T) {
	busy := testport.Listen(t)
	defer busy.Close()
	const invalidPort = 1 << 16
	for port, wantInUse := range map[int]bool{busy.Addr().(*net.TCPAddr).Port: true, invalidPort: false} {
		_, err := (&Sweep{Ports: []int{port}}).listen(1)
		code, _ := outcome.Of(err)
		assert.Equal(t, exit.Unavailable, code, "exit code for %v", err)
		assert.Equal(t, wantInUse, errors.Is(err, localcluster.ErrPortInUse), "whether %v is ErrPortInUse", err)
	}
}

func TestProxyOfARunListensOnLoopback(t *testing.T) {
	for _, ports := range [][]int{nil, {must.Get(testport.Reserve())(t)}} {
		listeners := must.Get((&Sweep{Ports: ports}).listen(1))(t)
		assert.Regexp(t, `^127\.0\.0\.1:`, listeners[0].Addr().String(), "address of the proxy with the ports %v", ports)
		listeners.Close()
	}
}

// The ReproCommand callback formats the command line that reproduces a failed fault injection run.
func TestParallelRunsDoNotInvokeReproCommandCallbackConcurrently(t *testing.T) {
	s := sweepWithRule(t, "expire")
	s.Jobs = 2
	s.StartEnsemble = func(context.Context) ([]string, func() error, error) { return nil, func() error { return nil }, nil }
	s.RunCommand = func(context.Context, []string, []string, []string, io.Writer) (int, error) { return 1, nil }
	var calls atomic.Int32
	s.ReproCommand = func(rule string, _ bool) string {
		defer calls.Add(-1)
		assert.EqualValues(t, 1, calls.Add(1), "concurrent calls")
		time.Sleep(50 * time.Millisecond) // gives the other run a chance to overlap
		return rule
	}

	report := must.Get(s.Run(t.Context(), planFor(t, s, create("/a"), create("/b")), func(Progress) {}))(t)
	assert.Equal(t, "expire create /b at 1", report.Runs[1].Reproduce, "reproduction command")
}
