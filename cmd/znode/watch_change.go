package znode

import (
	"fmt"
	"time"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/cmd/render"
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
		Time: e.Time, Event: string(e.Kind), Path: e.Path, Zxid: e.Zxid, Added: e.Added, Removed: e.Removed,
		Synthetic: e.Synthetic, Coalesced: e.Coalesced, oldValue: e.Before, value: e.Data,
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
	}
	return ""
}

// eventsView renders one row per watch event, with a value column if values is true.
func eventsView(a *cli.App, events func(func(eventOutput, error) bool), values bool) render.View {
	optional := func(label string, n *int32) any {
		if n == nil {
			return ""
		}
		if a.Terminal { // label the number, since a stream has no column headings
			return fmt.Sprintf("%s %d", label, *n)
		}
		return *n
	}
	columns := []render.Column[eventOutput]{
		{Name: "time", Cell: func(c eventOutput) any {
			if a.Terminal { // a relative time would always be "less than a second ago"
				return c.Time.Local().Format("15:04:05.000")
			}
			return c.Time
		}},
		{Name: "event", Cell: func(c eventOutput) any { return c.Event }},
		{Name: "path", Cell: func(c eventOutput) any { return c.Path }},
		{Name: "version", Cell: func(c eventOutput) any { return optional("version", c.Version) }},
		{Name: "size", Cell: func(c eventOutput) any { return optional("size", c.Size) }},
		{Name: "children", Cell: func(c eventOutput) any { return optional("children", c.Children) }, Wide: true},
		{Name: "zxid", Cell: func(c eventOutput) any {
			if a.Terminal {
				return fmt.Sprintf("zxid 0x%x", c.Zxid)
			}
			return render.Hex(c.Zxid)
		}, Wide: true},
		{Name: "note", Cell: func(c eventOutput) any { return c.note(a.Terminal) }},
	}
	if values {
		columns = append(columns, render.Column[eventOutput]{Name: "value", Cell: func(c eventOutput) any {
			switch {
			case c.Data != nil:
				return valuetext.Cell{Bytes: c.value, Piped: *c.Data}
			case c.DataB64 != nil:
				return valuetext.Cell{Bytes: c.value, Piped: "base64:" + *c.DataB64}
			}
			return ""
		}})
	}
	return render.Stream[eventOutput]{Events: events, Columns: columns, Below: func(c eventOutput) []string {
		lines := readableDiff(a, c.Diff, c.oldValue, c.value)
		for _, name := range c.Removed {
			lines = append(lines, "-"+name)
		}
		for _, name := range c.Added {
			lines = append(lines, "+"+name)
		}
		return lines
	}}
}
