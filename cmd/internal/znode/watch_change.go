package znode

import (
	"bytes"
	"fmt"
	"iter"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// eventOutput is the JSON and YAML output for one watch event.
type eventOutput struct {
	Time     time.Time `json:"time"`
	Event    string    `json:"event"`
	Path     string    `json:"path,omitempty"`
	Zxid     int64     `json:"zxid,omitempty"`
	Version  *int32    `json:"version,omitempty"`
	Size     *int32    `json:"size,omitempty"`
	Children *int32    `json:"children,omitempty"`
	Owner    int64     `json:"ephemeralOwner,omitempty"`
	Added    []string  `json:"added,omitempty"`
	Removed  []string  `json:"removed,omitempty"`
	render.Payload
	Diff []string `json:"diff,omitempty"`

	Synthetic bool       `json:"synthetic,omitempty"`
	Coalesced bool       `json:"coalesced,omitempty"`
	After     int64      `json:"after,omitempty"` // for a "gap" event, the last zxid seen before the outage
	Since     *time.Time `json:"since,omitempty"`

	oldValue, value []byte
}

// newEventOutput converts an event for output, optionally including the value and a diff.
func newEventOutput(e watch.Event, values, diff bool) eventOutput {
	c := eventOutput{
		Time:      e.Time,
		Event:     string(e.Kind),
		Path:      e.Path,
		Zxid:      e.Zxid,
		Added:     e.Added,
		Removed:   e.Removed,
		Synthetic: e.Synthetic,
		Coalesced: e.Coalesced,
		oldValue:  e.Before,
		value:     e.Data,
	}

	if e.Kind == watch.Gap {
		c.After, c.Since = e.After.Zxid, &e.After.Time
	}
	if e.Stat != (ops.Stat{}) {
		c.Version = &e.Stat.Version
		c.Size = &e.Stat.DataLength
		c.Children = &e.Stat.NumChildren
		c.Owner = e.Stat.EphemeralOwner
	}

	isWrite := e.Kind == watch.Created || e.Kind == watch.Changed
	if values && isWrite {
		c.Payload = render.Bytes(e.Data)
	}
	if diff && (isWrite || e.Kind == watch.Deleted) {
		c.Diff = watch.Diff(e.Before, e.Data)
	}
	return c
}

// note returns the text of an event's note column.
func (o eventOutput) note(terminal bool) string {
	switch {
	case o.Event == string(watch.Gap) && terminal:
		return "some changes since " + o.Since.Local().Format(time.TimeOnly) + " may not be shown"
	case o.Event == string(watch.Gap): // scripts match this text
		return "single steps may be missing since " + o.Since.Local().Format(time.TimeOnly)
	case o.Coalesced && o.Synthetic:
		return "synthetic, coalesced"
	case o.Coalesced:
		return "coalesced"
	case o.Synthetic:
		return "synthetic"
	case o.Event == string(watch.Changed) && terminal:
		return newlineNote(o.oldValue, o.value)
	}
	return ""
}

// newlineNote describes a change of only the final newline, which a diff does not show. It returns "" for other
// changes.
func newlineNote(before, after []byte) string {
	addsNewline := func(short, long []byte) bool {
		line, ok := bytes.CutSuffix(long, []byte("\n"))
		return ok && len(line) > 0 && bytes.Equal(line, short)
	}

	switch {
	case addsNewline(before, after):
		return "only a final newline was added"
	case addsNewline(after, before):
		return "only the final newline was removed"
	}
	return ""
}

// eventsView renders watch events: as a log on a terminal, and otherwise as one row per event, with a value column
// if values is true.
func eventsView(a *cli.App, events func(func(eventOutput, error) bool), values bool) render.View {
	stream := render.Stream[eventOutput]{Events: events, Columns: eventColumns(values), Below: eventOutput.pipedLines}
	return eventLog{Stream: stream, app: a, values: values}
}

// eventLog is a stream of watch events that implements [render.Log].
type eventLog struct {
	render.Stream[eventOutput]

	app    *cli.App
	values bool
}

var _ render.Log = eventLog{}

func (l eventLog) Entries() iter.Seq2[render.LogEntry, error] {
	return func(yield func(render.LogEntry, error) bool) {
		for event, err := range l.Events {
			if !yield(event.logEntry(l.app, l.values), err) {
				return
			}
		}
	}
}

func (l eventLog) Width() int {
	columns, _ := l.app.IO.Window()
	if columns == 0 && l.app.Shell.InShell {
		// A background job prints through the shell, which writes to stdout.
		columns, _, _ = term.GetSize(int(os.Stdout.Fd()))
	}
	return columns
}

// eventColumns returns the columns of piped output.
func eventColumns(values bool) []render.Column[eventOutput] {
	optional := func(n *int32) any {
		if n == nil {
			return ""
		}
		return *n
	}

	columns := []render.Column[eventOutput]{
		{Name: "time", Cell: func(c eventOutput) any { return c.Time }},
		{Name: "event", Cell: func(c eventOutput) any { return c.Event }},
		{Name: "path", Cell: func(c eventOutput) any { return c.Path }},
		{Name: "version", Cell: func(c eventOutput) any { return optional(c.Version) }},
		{Name: "size", Cell: func(c eventOutput) any { return optional(c.Size) }},
		{Name: "children", Cell: func(c eventOutput) any { return optional(c.Children) }, Wide: true},
		{Name: "zxid", Cell: func(c eventOutput) any { return render.Hex(c.Zxid) }, Wide: true},
		{Name: "note", Cell: func(c eventOutput) any { return c.note(false) }},
	}
	if !values {
		return columns
	}

	return append(columns, render.Column[eventOutput]{
		Name: "value",
		Cell: func(c eventOutput) any {
			switch {
			case c.Data != nil:
				return *c.Data
			case c.DataB64 != nil:
				return "base64:" + *c.DataB64
			}
			return ""
		},
	})
}

// pipedLines returns the lines below the event's row in piped output.
func (o eventOutput) pipedLines() []string {
	lines := slices.Clone(o.Diff)
	for _, name := range o.Removed {
		lines = append(lines, "-"+name)
	}
	for _, name := range o.Added {
		lines = append(lines, "+"+name)
	}
	return lines
}

// logEntry returns the event as a terminal shows it.
func (o eventOutput) logEntry(a *cli.App, values bool) render.LogEntry {
	kind := watch.Kind(o.Event)
	entry := render.LogEntry{
		Time:    o.Time,
		Kind:    eventStyle(kind).Text(o.Event),
		Path:    o.Path,
		Details: o.details(a.IO.Output == "wide"),
		Note:    o.note(true),
		Removed: o.Removed,
		Added:   o.Added,
	}

	if values && (kind == watch.Created || kind == watch.Changed) {
		entry.Value = o.value
	}

	diffRepeatsValue := values && kind == watch.Created
	if !diffRepeatsValue {
		entry.Diff = readableDiff(a, o.Diff, o.oldValue, o.value)
		entry.DiffIsValue = kind != watch.Changed
	}
	return entry
}

func eventStyle(kind watch.Kind) palette.Style {
	switch kind {
	case watch.Created:
		return palette.Good
	case watch.Changed:
		return palette.Hint
	case watch.Deleted:
		return palette.Bad
	case watch.Children:
		return palette.Parent
	}
	return palette.Warning
}

// details describes the znode's Stat. Unless wide is set, it has only the numbers that this kind of event changes.
func (o eventOutput) details(wide bool) string {
	hasStat := o.Version != nil
	isChildren := o.Event == string(watch.Children)

	var details []string
	if hasStat && (wide || !isChildren) {
		details = append(details, fmt.Sprintf("version %d", *o.Version), render.Size(*o.Size).Text(true))
	}
	if hasStat && (wide || isChildren) {
		noun := "children"
		if *o.Children == 1 {
			noun = "child"
		}
		details = append(details, fmt.Sprintf("%d %s", *o.Children, noun))
	}
	if wide {
		details = append(details, fmt.Sprintf("zxid 0x%x", o.Zxid))
	}
	return strings.Join(details, ", ")
}
