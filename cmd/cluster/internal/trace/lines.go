package trace

import (
	"cmp"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/localcluster/proxy/traffic"
	"github.com/zooctl/zooctl/ops/wire"
)

// shownValue is how many bytes of a value a line shows. JSON has all.
const shownValue = 200

// line is a line of text. A multi has one for itself, and one for each part.
type line struct {
	*traffic.Origin

	op, path, result, latency string
	details                   []string
}

func lines(events iter.Seq[traffic.Event], terminal bool) render.View {
	view := render.Stream[line]{Columns: tabbed, Events: func(yield func(line, error) bool) {
		for e := range events {
			for _, l := range linesOf(e) {
				if !yield(l, nil) {
					return
				}
			}
		}
	}}
	if terminal {
		view.Columns = []render.Column[line]{{Name: "event", Cell: func(l line) any { return l.aligned() }}}
	}
	return view
}

// tabbed escapes control characters as for a terminal, since that is where logs are read.
var tabbed = []render.Column[line]{
	{Name: "time", Cell: func(l line) any { return l.Time }},
	{Name: "session", Cell: func(l line) any { return l.session() }},
	{Name: "operation", Cell: func(l line) any { return l.op }},
	{Name: "path", Cell: func(l line) any { return cmp.Or(render.Escape(l.path), "-") }},
	{Name: "result", Cell: func(l line) any { return cmp.Or(l.result, "-") }},
	{Name: "latency", Cell: func(l line) any { return cmp.Or(l.latency, "-") }},
	{Name: "details", Cell: func(l line) any { return cmp.Or(render.Escape(strings.Join(l.details, ", ")), "-") }},
}

func (l line) session() string {
	if l.Session == 0 {
		return "-"
	}
	return "0x" + strconv.FormatUint(uint64(l.Session), 16)
}

func (l line) aligned() string {
	return strings.TrimRight(fmt.Sprintf("%s %-17s %-12s %-14s %-7s %7s %s",
		l.Time.Format("15:04:05.000"), l.session(), l.op, l.path, l.result, l.latency, strings.Join(l.details, ", ")), " ")
}

func linesOf(event traffic.Event) []line {
	l := line{Origin: event.Source()}
	switch e := event.(type) {
	case *traffic.Request:
		return requestLines(e)
	case *traffic.Notification:
		l.op, l.path, l.result = "event", e.Path, traffic.EventName(e.Type)
	case *traffic.SessionChange:
		l.op, l.result = "session", string(e.State)
		if e.Timeout > 0 {
			l.details = []string{"timeout " + e.Timeout.String(), "server " + e.Server}
		} else if e.Reason != "" {
			l.details = []string{e.Reason}
		}
	case *traffic.Word:
		l.op, l.details = "word", []string{e.Word}
		if e.Refused {
			l.result = "refused"
		}
	case *gap:
		l.op, l.details = "gap", []string{fmt.Sprintf("%d events are left out: the trace was read too slowly", e.events)}
	}
	return []line{l}
}

func requestLines(r *traffic.Request) []line {
	whole := stepLine(r, &r.Step, traffic.OpName(r.Op))
	whole.latency = strconv.FormatFloat(float64(r.Latency)/float64(time.Millisecond), 'f', 2, 64) + "ms"
	if r.Lost && r.Answered {
		whole.details = append(whole.details, "the server said "+traffic.CodeName(r.Code))
	}
	if r.Refused {
		whole.details = append(whole.details, "refused by the proxy")
	}
	if r.Fault != "" {
		whole.details = append(whole.details, "fault: "+r.Fault)
	}
	parts, omitted := shownParts(r)
	if omitted > 0 {
		whole.details = append(whole.details, fmt.Sprintf("the last %d of %d parts are left out", omitted, len(r.Parts)))
	}
	all := append(make([]line, 0, 1+len(parts)), whole)
	for i := range parts {
		all = append(all, stepLine(r, &parts[i], traffic.PartName(r.Op, parts[i].Op)))
	}
	return all
}

func stepLine(r *traffic.Request, s *traffic.Step, op string) line {
	l := line{Origin: &r.Origin, op: op, path: s.Path, result: r.Result(s)}
	add := func(detail string) { l.details = append(l.details, detail) }
	if s.Mode != "" {
		add(s.Mode)
	} else if s.Watch {
		add("watch")
	}
	if s.Version != nil {
		add("if version " + strconv.Itoa(int(*s.Version)))
	}
	if s.Count != nil {
		add(countedThings(s.Op) + " " + strconv.Itoa(*s.Count))
	}
	if s.ValueSize != nil {
		add(render.Size(*s.ValueSize).Text(true))
	}
	if len(s.Value) > shownValue {
		add(strconv.Quote(string(s.Value[:shownValue])) + "…")
	} else if len(s.Value) > 0 {
		add(strconv.Quote(string(s.Value)))
	}
	if s.Created != "" && s.Created != s.Path {
		add("as " + s.Created)
	}
	return l
}

func countedThings(op wire.Op) string {
	switch op {
	case wire.OpGetChildren, wire.OpGetChildren2:
		return "children"
	case wire.OpSetWatches, wire.OpSetWatches2:
		return "watches"
	}
	return "znodes"
}
