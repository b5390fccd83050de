package sweep

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/render"
)

func TestOnlyLongReportEndsWithListOfFailures(t *testing.T) {
	failure := func(path string, lines int) *Run {
		return &Run{Result: Failed, Injection: Injection{"expire", "create", path}, Outcome: Outcome{ExitCode: 1, Output: strings.Repeat("x\n", lines)}}
	}
	text := func(runs ...*Run) string { return newReport(runs).View().(render.Text).Text }
	assert.NotContains(t, text(failure("/a", 1)), "failures:", "report of one short failure")
	assert.Contains(t, text(failure("/a", 100)), "\nfailures:\n  create /a (expire)\n1 run: ", "report of one long failure")
	assert.Contains(t, text(failure("/a", 1), &Run{Result: Passed}, failure("/b", 1)),
		"\nfailures:\n  create /a (expire)\n  create /b (expire)\n3 runs: ", "report of two failures")
}
