package holding

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/recipes/runner"
)

// TestThreadDumpIsNotARequestToExit plays the events of a term. The letters mean: SIGQUIT, SIGINT, SIGTERM, and
// a starting job passes or fails its checks.
func TestThreadDumpIsNotARequestToExit(t *testing.T) {
	tests := []struct {
		name, script string
		err          error
		wantExit     bool
	}{
		{"no signal", "p", nil, false},
		{"a dump", "pQp", probe.ErrUnhealthy, false},
		{"two dumps", "pQpQp", probe.ErrUnhealthy, false},
		{"a graceful shutdown", "pQf", nil, true},
		{"a graceful shutdown that passes a check", "pQp", nil, true},
		{"SIGQUIT while an unhealthy job is stopping", "pQpQ", probe.ErrUnhealthy, true},
		{"SIGTERM while an unhealthy job is stopping", "pQpT", probe.ErrUnhealthy, true},
		{"SIGINT before a dump", "pIQp", probe.ErrUnhealthy, true},
	}
	signals := map[rune]syscall.Signal{'Q': syscall.SIGQUIT, 'I': syscall.SIGINT, 'T': syscall.SIGTERM}

	for _, tt := range tests {
		var unread, interrupted, reported bool
		d := threadDumps{wasSignalled: func() bool {
			was := unread
			unread = false
			return was
		}}
		cmd := d.observe(runner.Command{
			Liveness: &runner.Liveness{},
			OnStart:  func() func(bool, error) { return func(b bool, _ error) { reported = b } },
		})

		onEnd := cmd.OnStart()
		for _, event := range tt.script {
			switch event {
			case 'p':
				cmd.Liveness.OnStartup(nil)
			case 'f':
				cmd.Liveness.OnStartup(assert.AnError)
			default:
				unread, interrupted = true, true
				cmd.Interrupted(signals[event])
			}
		}
		onEnd(interrupted, tt.err)

		assert.Equal(t, tt.wantExit, d.wasAskedToExit(tt.err), "%s: wasAskedToExit", tt.name)
		assert.Equal(t, tt.wantExit, reported, "%s: the interruption reported to OnStart", tt.name)
	}
}
