//go:build unix

package runner

import (
	"errors"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// idleSupervisor ignores all requests.
type idleSupervisor struct{}

func (idleSupervisor) send(watchdog.Request) error     { return nil }
func (idleSupervisor) reports() <-chan watchdog.Report { return nil }

// TestChecksFollowTheStateOfTheJob plays events in orders that real processes and timers cannot guarantee. The
// letters mean: pass, fail, the session is Suspended, it is Resumed, Ctrl-C, SIGHUP, SIGTERM, the command Exits,
// the Watchdog is killed.
func TestChecksFollowTheStateOfTheJob(t *testing.T) {
	tests := []struct {
		name        string
		onSuspend   OnSuspend
		script      string
		isUnhealthy bool
	}{
		{"a paused job", SuspendStop, "pSffffff", false},
		{"a check that spans the end of the pause", SuspendStop, "pffSRfp", false},
		{"a pass during the pause", SuspendStop, "SpRffff", false},
		{"a job that fails after the pause", SuspendStop, "pSRpfff", true},
		{"a job that never recovers from the pause", SuspendStop, "pSfRffff", true},
		{"a job that runs while the session is suspended", SuspendWait, "pSfff", true},
		{"Ctrl-C", SuspendWait, "pffCfff", false},
		{"SIGTERM", SuspendWait, "pffTfff", false},
		{"leftover processes", SuspendWait, "pffEfff", false},
		{"a killed watchdog", SuspendWait, "pffWfff", false},
		{"a reload", SuspendWait, "pHfff", true},
	}

	for _, tt := range tests {
		r := &run{
			Command:    Command{OnSuspend: tt.onSuspend, Liveness: &Liveness{}},
			supervisor: idleSupervisor{},
			forwarded:  map[syscall.Signal]bool{},
			checks:     livenessChecks{results: make(chan error), cancel: func() {}},
		}
		deliver := func(result error) {
			if r.checks.results != nil {
				r.handleCheck(t.Context(), result)
			}
		}

		for _, event := range tt.script {
			switch event {
			case 'p':
				deliver(nil)
			case 'f':
				deliver(errors.New("refused"))
			case 'S', 'R':
				r.setSuspended(event == 'S')
			case 'C':
				r.keyboardSignal = syscall.SIGINT
			case 'H':
				r.forwardSignal(syscall.SIGHUP)
			case 'T':
				r.forwardSignal(syscall.SIGTERM)
			case 'E':
				r.mainExited = true
			case 'W':
				r.watchdogKilled = true
			}
			r.maintainChecks()
		}

		assert.Equal(t, tt.isUnhealthy, r.checks.unhealthy != nil, "%s: whether the job is unhealthy after %s", tt.name, tt.script)
	}
}
