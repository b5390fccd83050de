package trace

import (
	"cmp"
	"iter"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

type line = traffic.Line

func formatSize(n int) string { return render.Size(n).Text(true) }

// textView formats proxy events as text: one preformatted line each on a terminal, and separate columns
// otherwise.
func textView(events iter.Seq[traffic.Event], terminal bool) render.View {
	view := render.Stream[line]{
		Columns: pipedColumns,
		Events: func(yield func(line, error) bool) {
			for e := range events {
				for _, l := range traffic.Lines(e, formatSize) {
					if !yield(l, nil) {
						return
					}
				}
			}
		},
	}

	if terminal {
		view.Columns = []render.Column[line]{{Name: "event", Cell: func(l line) any { return l.String() }}}
	}
	return view
}

// pipedColumns are the columns used when the output is not a terminal. They still escape control characters,
// because logs are later read in a terminal.
var pipedColumns = []render.Column[line]{
	{Name: "time", Cell: func(l line) any { return l.Time }},
	{Name: "session", Cell: func(l line) any { return l.SessionName() }},
	{Name: "operation", Cell: func(l line) any { return l.Op }},
	{Name: "path", Cell: func(l line) any { return cmp.Or(render.Escape(l.Path), "-") }},
	{Name: "result", Cell: func(l line) any { return cmp.Or(l.Result, "-") }},
	{Name: "latency", Cell: func(l line) any { return cmp.Or(l.Latency, "-") }},
	{Name: "details", Cell: func(l line) any { return cmp.Or(render.Escape(strings.Join(l.Details, ", ")), "-") }},
}
