//go:build unix

package runner

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// idleSupervisor ignores all requests.
type idleSupervisor struct{}

func (idleSupervisor) send(watchdog.Request) error     { return nil }
func (idleSupervisor) reports() <-chan watchdog.Report { return nil }

// TestChecksFollowTheStateOfTheJob plays events in orders that real processes and timers cannot guarantee. The
// letters mean: pass, fail, the session is Suspended, it is Resumed, Ctrl-C, SIGHUP, SIGTERM, SIGQUIT, the Grace
// period ends, the command Exits, the Watchdog is killed, an eXtra check fails, a check is Not run, the start Limit ends.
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
		{"a job that survives Ctrl-C", SuspendWait, "pCGpfff", true},
		{"a job that survives SIGQUIT", SuspendWait, "pQGpfff", true},
		{"a graceful shutdown", SuspendWait, "pffQfffGffffff", false},
		{"a pass early in a graceful shutdown", SuspendWait, "pQpGffffff", false},
		{"a graceful shutdown after a thread dump", SuspendWait, "pQGpQGfff", false},
		{"SIGQUIT after SIGTERM", SuspendWait, "pTQGpfff", false},
		{"SIGTERM after SIGQUIT", SuspendWait, "pQTGpfff", false},
		{"the start limit", SuspendWait, "xL", true},
		{"the start limit during the first check", SuspendWait, "L", true},
		{"the start limit after a pass", SuspendWait, "xpfL", false},
		{"the start limit after SIGQUIT", SuspendWait, "xQGfffL", false},
		{"the start limit after SIGTERM", SuspendWait, "xTL", false},
		{"the start limit during a pause", SuspendStop, "xSL", false},
		{"the start limit while checks cannot run", SuspendWait, "xnL", false},
		{"the start limit once checks run again", SuspendWait, "nLxL", true},
		{"SIGTERM", SuspendWait, "pffTfff", false},
		{"leftover processes", SuspendWait, "pffEfff", false},
		{"a killed watchdog", SuspendWait, "pffWfff", false},
		{"a reload", SuspendWait, "pHfff", true},
	}

	for _, tt := range tests {
		r := &run{
			OnSuspend: tt.onSuspend, Grace: time.Hour, Liveness: &Liveness{},
			supervisor: idleSupervisor{},
			forwarded:  map[syscall.Signal]bool{},
			checks: livenessChecks{
				results:          make(chan probe.Result),
				schedule:         probe.NewSchedule(0),
				cancel:           func() {},
				cancelStartLimit: func() {},
			},
		}
		deliver := func(result probe.Result) {
			if r.checks.results != nil {
				result.Began = time.Now()
				r.handleCheck(t.Context(), result)
			}
		}

		for _, event := range tt.script {
			switch event {
			case 'p':
				deliver(probe.Result{})
			case 'f':
				deliver(probe.Result{Err: errors.New("refused")})
			case 'x':
				deliver(probe.Result{Err: errors.New("refused"), IsExtra: true})
			case 'n':
				deliver(probe.Result{Err: probe.ErrNotRun})
			case 'L':
				deliver(probe.Result{Err: probe.ErrStartTooLong})
			case 'Q':
				r.forwardSignal(syscall.SIGQUIT)
			case 'G':
				r.checks.resumeAt = time.Now()
			case 'S', 'R':
				r.setSuspended(event == 'S')
			case 'C':
				r.excuseChecks(syscall.SIGINT)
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
