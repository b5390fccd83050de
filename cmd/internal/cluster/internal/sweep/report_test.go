package sweep

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

func TestOnlyLongReportEndsWithListOfFailures(t *testing.T) {
	failure := func(path string, lines int) *Run {
		return &Run{Result: Failed, Injection: Injection{"expire", "create", path}, ExitCode: 1, Output: strings.Repeat("x\n", lines)}
	}
	text := func(runs ...*Run) string { return newReport(runs).View().(render.Text).Text }
	assert.NotContains(t, text(failure("/a", 1)), "failures:", "report of one short failure")
	assert.Contains(t, text(failure("/a", 100)), "\nfailures:\n  create /a (expire)\n1 run: ", "report of one long failure")
	assert.Contains(t, text(failure("/a", 1), &Run{Result: Passed}, failure("/b", 1)),
		"\nfailures:\n  create /a (expire)\n  create /b (expire)\n3 runs: ", "report of two failures")
}

func TestReportExplainsWhatAnOutageDoesToTheSession(t *testing.T) {
	report := func(result Result, rule string) string {
		return (&Run{Result: result, Injection: Injection{rule, "create", "/a"}, ExitCode: 1}).details()
	}

	for rule, want := range map[string]string{
		"silence 6s create /a at 1":       "expires the session",
		"silence-after 6s create /a at 1": "expires the session",
		"disconnect 9s create /a at 1":    "survive this outage",
	} {
		assert.Contains(t, report(Failed, rule), want, "report of a failure under %q", rule)
		assert.NotContains(t, report(Missed, rule), want, "report of a run that %q missed", rule)
	}

	for _, rule := range []string{"disconnect create /a at 1", "delay 1s create /a at 1", "lose-reply create /a at 1"} {
		assert.NotContains(t, report(Failed, rule), "session", "report of a failure under %q", rule)
	}
}

// A report is often read in a CI log, so it is escaped even if stdout is not a terminal.
func TestReportEscapesControlCharacters(t *testing.T) {
	const text = "/a\x1b[2J"
	run := &Run{Result: Failed, Injection: Injection{"expire", "create", text}, ExitCode: 1, Output: text}
	run.Trace = []string{text}
	got := newReport([]*Run{run, run}).View().(render.Text).Text
	assert.Contains(t, got, `  | /a\x1b[2J`, "report of two failures")
	assert.NotContains(t, got, text, "report of two failures")
}
