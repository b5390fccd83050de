package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

func TestLongErrorKeepsItsListButNotOversizedInput(t *testing.T) {
	show := func(code int, reason string) string {
		var stderr strings.Builder
		a := New(nil, nil, &stderr, func(string) string { return "" }, nil)
		a.Reporter.ShowProblem(Problem{Code: code, Reason: reason})
		return stderr.String()
	}
	list := strings.Repeat("task ", 3000)
	assert.Equal(t, 3000, strings.Count(show(exit.Lost, list), "task"), "names printed")
	assert.Less(t, len(show(exit.Usage, list)), 1000, "bytes printed for invalid input")
	assert.Less(t, len(show(exit.NotFound, strings.Repeat("x", 1<<20))), 1000, "bytes printed for one long word")
}
