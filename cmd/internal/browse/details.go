package browse

import (
	"fmt"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// paneNameRows is the maximum number of rows for a path in the details pane.
const paneNameRows = 4

// details describes the selected znode: its name, its value, its ACL and its Stat.
func (p *page) details(width int) document {
	d := document{head: p.pathRows(width), text: &wrappedText{}, tail: p.metadataRows(width)}
	if p.value.path == p.selected {
		d.text = p.value.text
	}
	d.text.setWidth(width)
	return d
}

// detailsPaneRows returns the rows of the details pane beside the tree. A long value is truncated.
func (p *page) detailsPaneRows(width int) []screen.Row {
	d := p.details(width)
	d.text.highlight("")
	rows, room := d.head, max(p.height/2, p.height-len(d.head)-len(d.tail))
	for n := range d.text.countRows(room) {
		rows = append(rows, d.text.draw(n, 0))
	}
	if d.text.countRows(room+1) > room {
		d.tail[0] = screen.Row{{Text: "… ⏎ shows all", Style: palette.Faint}}
	}
	return append(rows, d.tail...)
}

// pathRows returns the rows that show the selected path. If the path was decoded for display, the pager also
// shows its stored form.
func (p *page) pathRows(width int) []screen.Row {
	readable := render.ReadableName(p.selected)
	rows := wrapToRows(readable, width, palette.Bold)
	switch {
	case p.pager == nil && len(rows) > paneNameRows:
		return append(rows[:paneNameRows-1], screen.Row{{Text: "… ⏎ shows the whole name", Style: palette.Faint}})
	case p.pager != nil && readable != p.selected:
		return append(rows, wrapToRows("stored as "+p.selected, width, palette.Faint)...)
	}
	return rows
}

// metadataRows returns a blank row followed by the ACL and Stat of the selected znode, as far as they are loaded.
func (p *page) metadataRows(width int) []screen.Row {
	const labelWidth = 9
	rows := []screen.Row{nil}
	field := func(name, format string, values ...any) {
		for _, row := range wrapToRows(fmt.Sprintf(format, values...), width-labelWidth, palette.Plain) {
			rows = append(rows, screen.Row{{Text: name, Style: palette.Faint}}.Beside(labelWidth, row))
			name = ""
		}
	}

	found, known := p.cache.stats[p.selected]
	if p.value.path == p.selected {
		if p.value.err != nil && found.Err == nil {
			rows = append(rows, screen.Row{{Text: shortError(p.value.err), Style: palette.Bad}})
		}
		for _, entry := range p.value.acl {
			field("ACL", "%s", entry)
		}
	}

	if !known {
		return rows
	}
	if found.Err != nil {
		return append(rows, screen.Row{{Text: shortError(found.Err), Style: palette.Bad}})
	}

	s := found.Stat
	if s.EphemeralOwner != 0 {
		field("owner", "%s", cli.OwnerOf(&s))
		field("client", "%s", p.cache.clients[s.EphemeralOwner])
	}

	field("size", "%s", render.Size(s.DataLength).Text(true))
	field("children", "%d", s.NumChildren)
	field("version", "%d (cversion %d, aversion %d)", s.Version, s.Cversion, s.Aversion)
	field("modified", "%s", localTime(s.Modified()))
	field("created", "%s", localTime(s.Created()))
	field("mzxid", "0x%x", s.Mzxid)
	field("czxid", "0x%x", s.Czxid)
	field("pzxid", "0x%x", s.Pzxid)
	return rows
}

// localTime formats t in the local time zone. Built-in znodes have a zero timestamp, shown as "-".
func localTime(t time.Time) string {
	if t.UnixMilli() == 0 {
		return "-"
	}
	return t.Local().Format(time.DateTime)
}
