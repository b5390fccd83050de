package sweep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

func sweepWithRule(t *testing.T, text string) *Sweep {
	return &Sweep{Rules: []*fault.Rule{must.Get(fault.Parse(text))(t)}}
}

// planFor returns the faults that s would inject into a command that sends the given requests. The simulated command
// runs for one second and has a session timeout of 30s.
func planFor(t *testing.T, s *Sweep, requests ...traffic.Step) *Plan {
	r := newRecorder(must.Get(s.selections())(t))
	r.observe(&traffic.SessionChange{Timeout: 30 * time.Second})
	for i, step := range slices.Backward(requests) { // the first request to arrive completes last
		r.observe(&traffic.Request{Step: step, FromFixture: step.InChroot, Latency: time.Duration(len(requests) - i)})
	}
	return must.Get(s.newPlan(r, time.Second))(t)
}

func plannedRules(p *Plan) (texts []string) {
	for _, run := range p.runs {
		texts = append(texts, run.rule.Text)
	}
	return texts
}

func create(path string) traffic.Step { return traffic.Step{Op: wire.OpCreate, Path: path} }

func TestFaultInjectionSkipsSessionAndConfigRequestsByDefault(t *testing.T) {
	requests := []traffic.Step{
		{Op: wire.OpCreateSession},
		{Op: wire.OpGetData, Path: "/zookeeper/config"},
		{Op: wire.OpGetData, Path: "/zookeepers"},
		{Op: wire.OpPing},
		{Op: wire.OpExists, Path: "/", InChroot: true},
		{Op: wire.OpCloseSession},
		{Op: wire.OpDelete, Path: "/a"},
	}
	for rule, want := range map[string][]string{
		"expire":               {"expire getData /zookeepers at 1", "expire delete /a at 1"},
		"expire /**":           {"expire getData /zookeepers at 1", "expire delete /a at 1"},
		"expire /zookeeper/**": {"expire getData /zookeeper/config at 1"},
		"expire /":             {"expire exists / at 1"},
		"expire closeSession":  {"expire closeSession at 1"},
	} {
		assert.Equal(t, want, plannedRules(planFor(t, sweepWithRule(t, rule), requests...)), "plan for %q", rule)
	}
}

func TestPlannedFaultRulesReplaceSequenceNumbersAndUUIDsWithWildcards(t *testing.T) {
	for path, want := range map[string]string{
		"/":                 "expire create / at 1",
		"/q/":               "expire create /q at 1",
		"/q/first":          "expire create /q/first at 2",
		"/q/node0000000012": "expire create /q/node* at 1",
		"/q/0000000012":     "expire create /q/* at 2",
		"/a b/[c]":          `expire create /a?b/\[c] at 1`,
		"invalid path":      "expire at 2",

		"/l/_c_0b0e7a4c-52b1-4f6e-9d7a-123456789012-lock-0000000001": "expire create /l/_c_*-lock-* at 1",
		"/l/0b0e7a4c52b14f6e9d7a3c5d8e9f0a1b__lock__":                "expire create /l/*__lock__ at 1",
		"/l/0b0e7a4c-52b1-4f6e-9d7a-1234567890ab0000000001":          "expire create /l/* at 1",
	} {
		assert.Equal(t, want, plannedRules(planFor(t, sweepWithRule(t, "expire"), create("/q/first"), create(path)))[1], "rule for %q", path)
	}
}

// The session timeout in this test is 30s. The plan must list the faults from shortest to longest.
func TestPlannedFaultDurationsDependOnSessionTimeout(t *testing.T) {
	s := sweepWithRule(t, "delay 20s")
	s.All = true
	var want []string
	for _, action := range []string{"lose-reply", "lose-request", "disconnect", "expire", "delay 7.5s", "delay 20s", "silence 45s", "disconnect 45s"} {
		want = append(want, action+" create /a at 1")
	}
	assert.Equal(t, want, plannedRules(planFor(t, s, create("/a"))), "planned rules")
}

// A command that runs with an injected fault, such as a one-minute delay, must get extra time for that fault. The
// limit includes one session timeout, or two if the command creates ephemeral znodes.
func TestCommandTimeoutIncludesDurationOfInjectedFault(t *testing.T) {
	s, step := sweepWithRule(t, "delay 1m"), create("/a")
	assert.Equal(t, 225*time.Second, planFor(t, s, step).runs[0].timeout, "time limit without ephemeral znodes")
	step.Mode = "ephemeral"
	assert.Equal(t, 255*time.Second, planFor(t, s, step).runs[0].timeout, "time limit with ephemeral znodes")

	r := newRecorder(nil)
	r.observe(&traffic.Request{Parts: []traffic.Step{step}})
	assert.True(t, r.hasEphemerals, "whether an ephemeral create inside a multi is noticed")
}

func TestPlanningWarnsIfInjectedFaultWouldOutlastCommandTimeout(t *testing.T) {
	warnings := func(timeout time.Duration) string {
		return strings.Join(planFor(t, &Sweep{All: true, Timeout: timeout}, create("/a")).Warnings, "\n")
	}
	assert.Contains(t, warnings(30*time.Second), "--timeout is 30s, but the longest fault lasts 45s", "a shorter timeout")
	assert.NotEmpty(t, warnings(45*time.Second), "warnings for an equal timeout")
	assert.Empty(t, warnings(time.Hour), "warnings for a longer timeout")
	assert.Empty(t, warnings(0), "warnings for the default timeout")
}

func TestRemainingTimeEstimateUsesDurationsOfFinishedRuns(t *testing.T) {
	p := planFor(t, sweepWithRule(t, "delay 10s"), create("/a"), create("/b"), create("/c"))
	p.runTime = time.Second
	assert.Equal(t, 33*time.Second, p.timeLeft(nil), "initial estimate")
	assert.Equal(t, 60*time.Second, p.timeLeft(map[int]time.Duration{0: 49 * time.Second}), "estimate after a slow run")

	p.jobs = 8
	assert.Equal(t, 11*time.Second, p.timeLeft(nil), "estimate for parallel runs")

	p.runs[2].rule = p.runs[2].rule.WithDuration(time.Minute)
	assert.Equal(t, 61*time.Second, p.timeLeft(nil), "estimate for parallel runs with one long fault")
}

func TestShortenedTraceKeepsLineThatShowsInjectedFault(t *testing.T) {
	r := newRecorder(nil)
	r.observe(&traffic.Request{Step: create("/a"), Fault: "expire"})
	for range 2 * traceLines {
		r.observe(&traffic.Request{Step: create("/b")})
	}
	require.Len(t, r.traceTail(), traceLines+2, "trace lines")
	assert.Contains(t, r.traceTail()[0], "fault: expire", "first trace line")
}

func TestTailBufferKeepsOnlyTheEndOfLongOutput(t *testing.T) {
	var b tailBuffer
	end := strings.Repeat("x", maxOutputBytes)
	for _, text := range []string{"start", end} {
		must.Get(b.Write([]byte(text)))(t)
	}
	assert.Equal(t, "[5 bytes omitted]\n"+end, b.String(), "kept output")
}
