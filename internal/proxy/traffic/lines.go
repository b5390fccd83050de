package traffic

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// maxShownValueBytes is the length at which znode data is truncated in a trace line.
const maxShownValueBytes = 200

// Line is one line of a text trace. A multi produces one line for itself and one per operation.
type Line struct {
	*Origin

	Op, Path, Result, Latency string
	Details                   []string
}

// SessionName returns the session ID in hexadecimal, or "-" if there is no session yet.
func (l Line) SessionName() string {
	if l.Session == 0 {
		return "-"
	}
	return "0x" + strconv.FormatUint(uint64(l.Session), 16)
}

// String formats the line in aligned columns. It does not escape control characters.
func (l Line) String() string {
	return strings.TrimRight(fmt.Sprintf("%s %-17s %-12s %-14s %-7s %7s %s",
		l.Time.Format("15:04:05.000"), l.SessionName(), l.Op, l.Path, l.Result, l.Latency, strings.Join(l.Details, ", ")), " ")
}

// Lines returns the trace lines for an event. size formats a byte count.
func Lines(event Event, size func(int) string) []Line {
	l := Line{Origin: event.Source()}
	switch e := event.(type) {
	case *Request:
		return requestLines(e, size)
	case *Notification:
		l.Op = "event"
		l.Path = e.Path
		l.Result = EventName(e.Type)
	case *SessionChange:
		l.Op, l.Result = "session", string(e.State)
		if e.Timeout > 0 {
			l.Details = []string{"timeout " + e.Timeout.String(), "server " + e.Server}
		} else if e.Reason != "" {
			l.Details = []string{e.Reason}
		}
	case *FourLetterCommand:
		l.Op, l.Details = "word", []string{e.Word}
		if e.Refused {
			l.Result = "refused"
		}
	case *Gap:
		l.Op, l.Details = "gap", []string{fmt.Sprintf("%d events are left out: the trace was read too slowly", e.Events)}
	}
	return []Line{l}
}

func requestLines(r *Request, size func(int) string) []Line {
	whole := stepLine(r, &r.Step, OpName(r.Op), size)
	whole.Latency = strconv.FormatFloat(float64(r.Latency)/float64(time.Millisecond), 'f', 2, 64) + "ms"
	if r.Lost && r.Answered {
		whole.Details = append(whole.Details, "the server said "+CodeName(r.Code))
	}
	if r.Refused {
		whole.Details = append(whole.Details, "refused by the proxy")
	}
	if r.Fault != "" {
		whole.Details = append(whole.Details, "fault: "+r.Fault)
	}

	parts, omitted := r.ShownParts()
	if omitted > 0 {
		whole.Details = append(whole.Details, fmt.Sprintf("the last %d of %d parts are left out", omitted, len(r.Parts)))
	}
	all := append(make([]Line, 0, 1+len(parts)), whole)
	for i := range parts {
		all = append(all, stepLine(r, &parts[i], MultiOpName(r.Op, parts[i].Op), size))
	}
	return all
}

func stepLine(r *Request, s *Step, op string, size func(int) string) Line {
	l := Line{Origin: &r.Origin, Op: op, Path: s.Path, Result: r.Result(s)}
	add := func(detail string) { l.Details = append(l.Details, detail) }

	if s.Mode != "" {
		add(s.Mode)
	} else if s.Watch {
		add("watch")
	}
	if s.Version != nil {
		add("if version " + strconv.Itoa(int(*s.Version)))
	}
	if s.Count != nil {
		add(countLabel(s.Op) + " " + strconv.Itoa(*s.Count))
	}

	if s.ValueSize != nil {
		add(size(*s.ValueSize))
	}
	if len(s.Value) > maxShownValueBytes {
		add(strconv.Quote(string(s.Value[:maxShownValueBytes])) + "…")
	} else if len(s.Value) > 0 {
		add(strconv.Quote(string(s.Value)))
	}
	if s.Created != "" && s.Created != s.Path {
		add("as " + s.Created)
	}

	return l
}

func countLabel(op wire.Op) string {
	switch op {
	case wire.OpGetChildren, wire.OpGetChildren2:
		return "children"
	case wire.OpSetWatches, wire.OpSetWatches2:
		return "watches"
	}
	return "znodes"
}
