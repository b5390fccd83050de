package work

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/ops"
)

// gauge is a per-recipe metric for Prometheus and Nagios. An unknown value produces no sample.
type gauge struct {
	name, help string
	value      func(j *status.Recipe) (float64, bool)
}

// gauges returns all gauges. Ages are relative to now.
func gauges(now time.Time) []gauge {
	type job = *status.Recipe
	count := func(f status.Metric[int]) (float64, bool) {
		n, known := f.Get()
		return float64(n), known
	}
	clients := func(f status.Metric[[]status.Client]) (float64, bool) {
		all, known := f.Get()
		return float64(len(all)), known
	}
	age := func(f status.Metric[time.Time]) (float64, bool) {
		t, known := f.Get()
		return max(now.Sub(t), 0).Round(time.Millisecond).Seconds(), known
	}

	return []gauge{
		{"holders", "Holders of the lock or of permits; 1 for a leader.", func(j job) (float64, bool) { return clients(j.Holders) }},
		{"members", "Members of the group or the barrier.", func(j job) (float64, bool) { return clients(j.Members) }},
		{"waiters", "Clients that wait.", func(j job) (float64, bool) { return count(j.Waiters) }},
		{"permits", "Permits of the semaphore, held or free.", func(j job) (float64, bool) { return count(j.Permits) }},
		{"needed", "Members or hits that open the barrier or the latch.", func(j job) (float64, bool) { return count(j.Needed) }},
		{"hits", "Hits of the latch.", func(j job) (float64, bool) { return count(j.Hits) }},
		{"backlog", "Items that are neither running nor delayed.", func(j job) (float64, bool) { return count(j.Backlog) }},
		{"running", "Items that a worker has started.", func(j job) (float64, bool) { return count(j.Running) }},
		{"delayed", "Items that are not due yet.", func(j job) (float64, bool) { return count(j.Delayed) }},
		{"done", "Results that the pool keeps.", func(j job) (float64, bool) { return count(j.Done) }},
		{"dead", "Items that were given up.", func(j job) (float64, bool) { return count(j.Dead) }},
		{"workers", "Workers of zooctl.", func(j job) (float64, bool) { return count(j.Workers) }},
		{"failing", "Workers that back off because their failures succeed elsewhere, or pause because their health check fails.", func(j job) (float64, bool) { return clients(j.Failing) }},
		{"keys", "Keys that a member holds.", func(j job) (float64, bool) { return count(j.Keys) }},
		{"active_seconds", "Age of the oldest holder, running item, round or closed latch.", func(j job) (float64, bool) { return age(j.Since) }},
		{"waiting_seconds", "Age of the first waiter, or of the oldest item in the backlog.", func(j job) (float64, bool) { return age(j.Oldest) }},
		{"last_success_seconds", "Time since the last successful run began.", func(j job) (float64, bool) { return age(j.Success) }},
	}
}

// verdictByNagiosCode maps Nagios exit codes to verdicts. The Prometheus metric zooctl_status uses the same
// codes. CRITICAL has no verdict of its own; see nagiosCode.
var verdictByNagiosCode = [...]status.Verdict{monitoring.CodeOK: status.VerdictOK, monitoring.CodeWarning: status.VerdictStuck, monitoring.CodeUnknown: status.VerdictUnknown}

func nagiosCode(r *status.Report) int {
	if r.IsCritical() {
		return monitoring.CodeCritical
	}
	return slices.Index(verdictByNagiosCode[:], r.Verdict())
}

// statusMetrics formats a report in the Prometheus text format.
func statusMetrics(root string, r *status.Report) string {
	var m monitoring.Metrics
	m.WriteHeader("status", "gauge", "0 if all is well, 2 if a job is overdue and fails, 1 if a recipe is stuck, failed or overdue, else 3 if znodes cannot be read.")
	m.WriteSample("status", float64(nagiosCode(r)), "path", root)
	m.WriteHeader("status_unread_znodes", "gauge", "Znodes that cannot be read.")
	m.WriteSample("status_unread_znodes", float64(len(r.Unread)), "path", root)

	m.WriteHeader("recipe_state", "gauge", "1 for the state that the recipe has.")
	for _, j := range r.Jobs {
		m.WriteSample("recipe_state", 1, "path", j.Path, "kind", string(j.Kind), "state", string(j.State))
	}

	for _, g := range gauges(r.Time) {
		name := "recipe_" + g.name
		m.WriteHeader(name, "gauge", g.help)
		for _, j := range r.Jobs {
			if value, known := g.value(&j); known {
				m.WriteSample(name, value, "path", j.Path, "kind", string(j.Kind))
			}
		}
	}

	writeFinishedCounter(&m, r.Jobs)
	return m.String()
}

// writeFinishedCounter writes zooctl_recipe_finished_total, unless no recipe has a count.
func writeFinishedCounter(m *monitoring.Metrics, recipes []status.Recipe) {
	const name = "recipe_finished_total"

	hasHeader := false
	for _, j := range recipes {
		n, known := j.Finished.Get()
		if !known {
			continue
		}

		if !hasHeader {
			m.WriteHeader(name, "counter", "Items that have left the queue (done, dead or removed), or tasks of the pool that have become done or dead.")
			hasHeader = true
		}
		m.WriteSample(name, float64(n), "path", j.Path, "kind", string(j.Kind))
	}
}

// Limits on the size of the output, which Nagios truncates after a few kilobytes.
const (
	maxNagiosProblems = 5  // maximum number of problems, and of unreadable znodes, to list
	maxNagiosRecipes  = 10 // with more recipes, the performance data contains only totals
)

// printNagiosStatus prints a report in the Nagios plugin format, and returns the plugin's exit code as an error.
func printNagiosStatus(a *cli.App, root string, r *status.Report) error {
	var troubles, unread []string
	for _, j := range r.UnhealthyRecipes() {
		troubles = append(troubles, fmt.Sprintf("%s %s %s: %s", j.Kind, j.Path, stateVerb(j.State), j.Trouble))
	}
	for _, e := range r.Unread {
		unread = append(unread, fmt.Sprintf("cannot read %s: %v", e.Path, e.Err))
	}

	summary := fmt.Sprintf("%d of %d recipes at %s are stuck or overdue", len(troubles), len(r.Jobs), root)
	switch {
	case len(troubles) > 0:
	case len(unread) > 0:
		summary = fmt.Sprintf("recipes found at %s: %d", root, len(r.Jobs))
	case len(r.Jobs) == 0:
		summary = noRecipesMessage(root)
	default:
		summary = fmt.Sprintf("recipes at %s: %d", root, len(r.Jobs))
	}
	text := strings.Join(slices.Concat([]string{summary}, truncateProblems(troubles), truncateProblems(unread)), "; ")

	perfData := fmt.Sprintf("recipes=%d stuck=%d unread=%d", len(r.Jobs), len(troubles), len(unread))
	if len(r.Jobs) <= maxNagiosRecipes {
		perfData += performanceData(r)
	}
	return monitoring.WriteNagiosStatus(a.IO.Out, nagiosCode(r), text, perfData)
}

func stateVerb(s status.State) string {
	if s == status.Failed {
		return "has failed"
	}
	return "is " + string(s)
}

// printNagiosFailure prints err as a Nagios UNKNOWN result.
func printNagiosFailure(a *cli.App, err error) error {
	problem := a.Reporter.Explain(err)
	text := cli.Label("", problem.Path) + problem.Reason
	if errors.Is(err, ops.ErrNoNode) {
		text += "; " + problem.Hint
	}
	return monitoring.WriteNagiosStatus(a.IO.Out, monitoring.CodeUnknown, text, "")
}

func truncateProblems(lines []string) []string {
	if len(lines) <= maxNagiosProblems {
		return lines
	}
	return append(lines[:maxNagiosProblems:maxNagiosProblems], fmt.Sprintf("and %d more", len(lines)-maxNagiosProblems))
}

// performanceData returns the Nagios performance data of all recipes. Each value is preceded by a space.
func performanceData(r *status.Report) string {
	var b strings.Builder
	all := gauges(r.Time)
	for _, j := range r.Jobs {
		for _, g := range all {
			value, known := g.value(&j)
			if !known {
				continue
			}

			name, isTime := strings.CutSuffix(g.name, "_seconds")
			fmt.Fprintf(&b, " %s_%s_%s=%s", monitoring.PerfDataLabel(j.Path), j.Kind, name, strconv.FormatFloat(value, 'f', -1, 64))
			if isTime {
				b.WriteString("s")
			}
		}
	}
	return b.String()
}
