package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
)

// maxTerminalRows limits the rows printed to a terminal, except with -o wide.
const maxTerminalRows = 40

// View formats the report for p. For JSON and YAML it is a single record. Otherwise it is a table, followed
// by any polling and thundering herds that were detected.
func (r Report) View(p render.Printer) render.View {
	if display.IsStructured(p.Format) { // print it as one more record in the proxy's stream
		return render.Stream[Report]{Events: render.Rows([]Report{r})}
	}

	rows, lines := r.Rows, r.pollingAndHerdWarnings()
	if p.Terminal && p.Format != "wide" && len(rows) > maxTerminalRows {
		lines = slices.Insert(lines, 0, fmt.Sprintf("the total includes %d more rows, which -o wide shows", len(rows)-maxTerminalRows))
		rows = rows[:maxTerminalRows]
	}

	rows = append(slices.Clip(rows), Row{RowKey{Op: "total"}, r.Total})
	views := []render.View{render.Table[Row]{Rows: render.Rows(rows), Columns: columns}}
	if len(lines) > 0 {
		views = append(views, render.Text{Text: strings.Join(lines, "\n")})
	}
	return render.Parts{Value: r, Views: views}
}

var columns = []render.Column[Row]{
	{Name: "operation", Cell: func(r Row) any { return r.Op }},
	{Name: "path", Cell: func(r Row) any { return cmp.Or(render.Escape(r.Pattern), "-") }},
	{Name: "count", Cell: func(r Row) any { return r.Count }},
	// The errors column comes early, because a narrow terminal drops the last columns.
	{Name: "errors", Cell: func(r Row) any { return errorsText(r.Errors) }},
	{Name: "sent", Cell: func(r Row) any { return render.Size(r.Sent) }},
	{Name: "received", Cell: func(r Row) any { return render.Size(r.Received) }},
	{Name: "p50", Cell: func(r Row) any { return r.P50.cell() }},
	{Name: "p99", Cell: func(r Row) any { return r.P99.cell() }},
	{Name: "max", Cell: func(r Row) any { return r.Max.cell() }},
}

func (m Milliseconds) duration() time.Duration {
	return time.Duration(float64(m) * float64(time.Millisecond)).Round(time.Microsecond)
}

func (m Milliseconds) cell() any {
	if m == 0 {
		return "-"
	}
	return render.Span(m.duration())
}

func errorsText(errors map[string]int64) string {
	var parts []string
	for _, result := range slices.Sorted(maps.Keys(errors)) {
		parts = append(parts, fmt.Sprint(errors[result], " ", result))
	}
	return cmp.Or(strings.Join(parts, ", "), "-")
}

func (r Report) pollingAndHerdWarnings() (lines []string) {
	for _, p := range r.Polling {
		interval := p.Interval.duration()
		if interval > 10*time.Millisecond {
			interval = interval.Round(time.Millisecond)
		}
		lines = append(lines, fmt.Sprintf("polling: %s %s got the same answer again %d times, about every %v; a watch would save these reads",
			p.Op, render.Escape(p.Pattern), p.Repeats, interval))
	}

	for _, h := range r.Herds {
		changes := fmt.Sprintf("%d changes each woke up to", h.Changes)
		if h.Changes == 1 {
			changes = "1 change woke"
		}
		lines = append(lines, fmt.Sprintf("herd: %s %s: %s %d sessions; if they wait in line, each should watch only the one before it",
			h.Op, render.Escape(h.Pattern), changes, h.Largest))
	}
	return lines
}
