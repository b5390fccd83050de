package cli

import (
	"cmp"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/ops"
)

// severity orders the exit codes of a command that has failed for some znodes and succeeded for
// others, the worst first. Codes that are not listed come last.
var severity = []int{exit.OutcomeUnknown, exit.Lost, exit.NotAuthorized, exit.Unavailable, exit.BadData, exit.NotFound}

// reportEach shows why a command has failed for some znodes, and returns the exit code of the worst
// failure. A hint is shown once.
func (a *App) reportEach(failures ops.Failures) int {
	var codes []int
	shown := make(map[string]bool)
	for _, f := range failures {
		p := a.Explain(f)
		if shown[p.Hint] {
			p.Hint = ""
		}
		shown[p.Hint] = true
		a.ShowProblem(p)
		codes = append(codes, p.Code)
	}
	return Worst(codes)
}

// Worst returns the exit code of a command that has ended with all of codes, one for each part of its
// work. Without any it is 0.
func Worst(codes []int) int {
	if len(codes) == 0 {
		return 0
	}
	rank := func(code int) int {
		if i := slices.Index(severity, code); i >= 0 {
			return i
		}
		return len(severity)
	}
	return slices.MinFunc(codes, func(x, y int) int { return cmp.Compare(rank(x), rank(y)) })
}
