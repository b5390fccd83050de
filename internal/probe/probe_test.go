package probe

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

var errRefused = errors.New("refused")

// takes returns a check that returns result after d, or fails when it is canceled.
func takes(d time.Duration, result error) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-time.After(d):
			return result
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// ignoresCancellation returns a check that passes after d, whatever happens to its context.
func ignoresCancellation(d time.Duration) func(context.Context) error {
	return func(context.Context) error {
		time.Sleep(d)
		return nil
	}
}

func TestRepeatFollowsTheIntervalAndTheTimeout(t *testing.T) {
	const slow = "the check took longer than 10s"

	tests := []struct {
		name       string
		check      func(context.Context) error
		every      time.Duration
		reportTime time.Duration
		stopAt     time.Duration
		want       []string
	}{
		{
			name:   "the default interval is ten seconds",
			check:  takes(time.Second, errRefused),
			stopAt: 15 * time.Second,
			want:   []string{"0s start", "1s refused", "10s start", "11s refused", "15s return"},
		},
		{
			name:   "a check may take longer than a short interval",
			check:  takes(9*time.Second, nil),
			every:  time.Second,
			stopAt: 10 * time.Second,
			want:   []string{"0s start", "9s <nil>", "9s start", "10s return"},
		},
		{
			name:   "a check fails after ten seconds",
			check:  takes(11*time.Second, nil),
			every:  time.Second,
			stopAt: 12 * time.Second,
			want:   []string{"0s start", "10s " + slow, "10s start", "12s return"},
		},
		{
			name:   "a long interval extends the timeout",
			check:  takes(29*time.Second, nil),
			every:  30 * time.Second,
			stopAt: 31 * time.Second,
			want:   []string{"0s start", "29s <nil>", "30s start", "31s return"},
		},
		{
			name:   "a check that is slow to stop fails once, and its late pass is discarded",
			check:  ignoresCancellation(15 * time.Second),
			every:  time.Second,
			stopAt: 16 * time.Second,
			want:   []string{"0s start", "10.5s " + slow, "15s start", "18s return"},
		},
		{
			name:   "a check that cannot be stopped keeps failing, and delays the return by two seconds",
			check:  ignoresCancellation(time.Minute),
			every:  time.Second,
			stopAt: 35 * time.Second,
			want:   []string{"0s start", "10.5s " + slow, "20.5s " + slow, "30.5s " + slow, "37s return"},
		},
		{
			name:       "the interval resumes after a report that blocks",
			check:      takes(time.Second, errRefused),
			every:      5 * time.Second,
			reportTime: 20 * time.Second,
			stopAt:     25500 * time.Millisecond,
			want:       []string{"0s start", "1s refused", "25s start", "25.5s return"},
		},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.stopAt)
				defer cancel()

				began := time.Now()
				events := make(chan string, 100)
				log := func(event any) { events <- fmt.Sprintf("%v %v", time.Since(began), event) }

				check := func(ctx context.Context) error {
					log("start")
					return tt.check(ctx)
				}
				Repeat(ctx, check, tt.every, func(result error) {
					log(result)
					time.Sleep(tt.reportTime)
				})
				log("return")

				time.Sleep(time.Hour) // let an abandoned check return
				var got []string
				for range len(events) {
					got = append(got, <-events)
				}
				assert.Equal(t, tt.want, got, "the events of Repeat")
			})
		})
	}
}

// results maps the letters in the tests' scripts to results: pass, fail and not run.
var results = map[rune]error{
	'p': nil,
	'f': errRefused,
	'n': fmt.Errorf("%w: process limit", ErrNotRun),
}

func TestLivenessVerdicts(t *testing.T) {
	// Each verdict is one character, which stands below the result that causes it.
	symbols := map[Verdict]string{Unchanged: ".", Started: "S", SlowToStart: "?", StartedLate: "L", Unchecked: "N", Unhealthy: "X"}

	tests := []struct{ name, script, want string }{
		{"three failures after a pass", "pfff", "S..X"},
		{"a pass ends a series of failures", "pffpffpff", "S........"},
		{"a job that never passes is reported once", "fffffffff", "..?......"},
		{"a slightly slow start is not reported", "ffpff", "..S.."},
		{"a slow job is judged after its first pass", "ffffpfff", "..?.L..X"},
		{"checks that cannot run are reported once", "pnnnnnnn", "S..N...."},
		{"two checks that cannot run are not reported", "pnnpnnfnn", "S........"},
		{"a check that cannot run is not a failure", "pffnp", "S...."},
		{"a check that cannot run is not a pass", "nfffpffnf", "...?L...X"},
	}

	for _, tt := range tests {
		var l Liveness
		got := ""
		for _, letter := range tt.script {
			got += symbols[l.Record(results[letter])]
		}
		assert.Equal(t, tt.want, got, "%s: the verdicts for %s", tt.name, tt.script)
	}
}

func TestReadinessWarnsOnlyBeforeTheFirstPass(t *testing.T) {
	tests := []struct {
		script string
		want   []string
	}{
		{"ppp", nil},
		{"fff", []string{"0 warning"}},
		{"pffpp", []string{"1 notice", "3 notice"}},
		{"npf", []string{"0 warning", "1 notice", "2 notice"}},
	}

	for _, tt := range tests {
		var r Readiness
		var got []string
		for i, letter := range tt.script {
			record := func(kind string) func(string, ...any) {
				return func(string, ...any) { got = append(got, fmt.Sprintf("%d %s", i, kind)) }
			}

			r.Record(results[letter], record("notice"), record("warning"))
			assert.Equal(t, letter != 'p', r.IsFailing(), "IsFailing() after %s", tt.script[:i+1])
		}
		assert.Equal(t, tt.want, got, "the messages for %s", tt.script)
	}
}
