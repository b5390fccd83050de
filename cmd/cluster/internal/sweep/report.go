package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/render"
)

// Result classifies one run of the user's command with an injected fault.
type Result string

// The possible results of a run.
const (
	Passed Result = "passed" // the fault fired, and the command succeeded
	Failed Result = "failed" // the fault fired, and the command failed or hung
	Missed Result = "missed" // the command did not send the request, so the run tested nothing
)

// Run is the result of running the command with one fault.
type Run struct {
	Result Result `json:"result"`
	Fault  string `json:"fault"`
	Op     string `json:"op"` // for a missed run, Op and Path describe the request seen in the run without faults
	Path   string `json:"path,omitempty"`

	// The remaining fields are set only if the command failed.
	Outcome
	Repeated  *bool  `json:"repeated,omitempty"` // whether a rerun with the same fault failed too; nil if there was no rerun
	Reproduce string `json:"reproduce,omitempty"`
}

// Report holds the results of a sweep.
type Report struct {
	Planned int    `json:"planned"`
	Passed  int    `json:"passed"`
	Failed  int    `json:"failed"`
	Missed  int    `json:"missed"`
	Runs    []*Run `json:"runs"` // fewer than Planned if the sweep was interrupted
}

func (r *Report) add(run *Run) {
	r.Runs = append(r.Runs, run)
	switch run.Result {
	case Passed:
		r.Passed++
	case Failed:
		r.Failed++
	case Missed:
		r.Missed++
	}
}

// OK reports whether the command survived at least one fault and never failed. Some missed runs are
// tolerated, because the number of requests of concurrent clients varies.
func (r *Report) OK() bool {
	return r.Passed > 0 && !slices.ContainsFunc(r.Runs, (*Run).failed)
}

// View returns the report for printing. The text form omits the runs that passed.
func (r *Report) View() render.View {
	var text strings.Builder
	for _, run := range r.Runs {
		if run.Result != Passed {
			text.WriteString(run.details() + "\n")
		}
	}
	fmt.Fprintf(&text, "%s: %d passed, %d failed, %d missed", plural(r.Planned, "run"), r.Passed, r.Failed, r.Missed)
	if left := r.Planned - len(r.Runs); left > 0 {
		fmt.Fprintf(&text, ", %d not run", left)
	}
	return render.Text{Text: text.String(), Value: r}
}

func (r *Run) details() string {
	request := strings.TrimSpace(r.Op + " " + r.Path)
	text := render.Escape(fmt.Sprintf("%s %s (%s)", strings.ToUpper(string(r.Result)), request, r.Fault)) + "\n"
	if r.Result == Missed {
		text += "  the command sent fewer matching requests than in the run without faults\n"
	}
	if !r.failed() {
		return text
	}
	text += "  the command " + r.describe()
	if r.Repeated != nil && !*r.Repeated {
		text += "; a second run did not reproduce this"
	}
	return text + "\n" + r.QuotedOutput() + "  to reproduce:\n    " + r.Reproduce + "\n"
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
