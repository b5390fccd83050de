package browse

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/ops"
)

const (
	// minTwoPaneWidth is the minimum width for showing the selected znode beside the tree.
	minTwoPaneWidth = 70
	// minHeadingHeight is the minimum height for showing more than the tree.
	minHeadingHeight = 4
	// slowReplyDelay is the delay after which the page shows that it waits for a server.
	slowReplyDelay = 2 * time.Second
)

// Rows draws the window: a heading, the tree and the selected znode, messages, and the keys.
func (p *page) Rows(width, height int) []screen.Row {
	if height == 0 {
		return nil // the window size is not known yet
	}
	var head []screen.Row
	if height >= minHeadingHeight {
		head = []screen.Row{p.heading(width)}
	}
	foot := p.bottom(width, height)
	p.height = max(1, height-len(head)-len(foot))
	rows := head
	switch p.mode {
	case tree:
		rows = append(rows, p.panes(width)...)
	case wholeValue:
		rows = append(rows, p.visibleRows(p.details(width))...)
	case help:
		rows = append(rows, p.visibleRows(helpRows())...)
	}
	for len(rows) < height-len(foot) {
		rows = append(rows, nil)
	}
	return append(rows, foot...)
}

// heading names the ensemble, and shows whether it is read-only or protected.
func (p *page) heading(width int) screen.Row {
	style := screen.Title
	left := " " + p.state.Name
	if p.state.Protected {
		style = screen.Alarm
		left += " (protected)"
	}
	if p.state.ReadOnly {
		left += " (read-only)"
	}
	switch since := p.reader.since; {
	case p.state.Disconnected:
		left += " (not connected)"
	case p.reader.err != nil:
		left += " (" + shortError(p.reader.err) + ")"
	case !since.IsZero() && time.Since(since) > slowReplyDelay:
		left += fmt.Sprintf(" (no answer for %d s)", int(time.Since(since).Seconds()))
	}
	right := fmt.Sprintf("%d of %d ", p.current()+1, 1+p.root.below())
	return screen.Text(left).Beside(width-len(right), screen.Text(right)).In(style)
}

// panes is the tree, with the selected znode beside it where there is room.
func (p *page) panes(width int) []screen.Row {
	lines := p.view()
	if width < minTwoPaneWidth {
		return p.rowsOf(lines, width)
	}
	left := width * 9 / 20
	details := p.details(width - left - 3)
	rows := p.rowsOf(lines, left)
	for i := range p.height {
		if i == len(rows) {
			rows = append(rows, nil)
		}
		row := screen.Row{{Text: " │ ", Style: screen.Faint}}
		if detail, ok := details(i); ok {
			row = append(row, detail...)
		}
		rows[i] = rows[i].Beside(left, row)
	}
	return rows
}

// rowsOf draws rows of the tree.
func (p *page) rowsOf(lines []line, width int) []screen.Row {
	var rows []screen.Row
	for _, l := range lines {
		found, known := p.reader.stats[l.path]
		mark, style := "  ", screen.Plain
		switch {
		case l.open != nil:
			mark = "▾ "
		case found.Stat.NumChildren > 0:
			mark = "▸ "
		}
		if found.Stat.EphemeralOwner != 0 {
			style = screen.Yellow
		}
		name := ops.Base(l.path)
		size := ""
		if known && found.Err == nil && width >= 30 {
			size = " " + summary(found.Stat.NumChildren, found.Stat.DataLength)
		}
		row := screen.Row{{Text: strings.Repeat("  ", l.depth) + mark, Style: screen.Faint}, {Text: render.ReadableName(name), Style: style}}
		if l.open != nil && l.open.err != nil {
			row = append(row, screen.Span{Text: " " + shortError(l.open.err), Style: screen.Red})
		}
		row = row.Beside(width-render.Width(size), screen.Row{{Text: size, Style: screen.Faint}})
		if l.path == p.selected {
			row = row.In(screen.Selected)
		}
		rows = append(rows, row)
	}
	return rows
}

// summary says how many children a znode has, or else how large it is.
func summary(children, size int32) string {
	switch children {
	case 0:
		return render.Size(size).Text(true)
	case 1:
		return "1 child"
	}
	return fmt.Sprintf("%d children", children)
}

func at(rows []screen.Row, n int) (screen.Row, bool) {
	if n >= len(rows) {
		return nil, false
	}
	return rows[n], true
}

// visibleRows returns the rows in view of those that row yields.
func (p *page) visibleRows(row func(n int) (screen.Row, bool)) []screen.Row {
	if _, full := row(p.scroll + p.height - 1); !full {
		last := 0
		for _, ok := row(0); ok; _, ok = row(last) {
			last++
		}
		p.scroll = max(0, min(p.scroll, last-p.height))
	}
	var rows []screen.Row
	for i := range p.height {
		r, ok := row(p.scroll + i)
		if !ok {
			break
		}
		rows = append(rows, r)
	}
	return rows
}

// shortError is a failure without the operation and the path, which are on the screen.
func shortError(err error) string {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		err = bad.Err
	}
	return err.Error()
}

// bottom returns the rows below the tree: messages, then the input line or the key help. Part of the tree
// stays visible.
func (p *page) bottom(width, height int) []screen.Row {
	most := max(1, height/2)
	var last []screen.Row
	switch {
	case p.prompt != nil:
		last = wrapped(p.prompt.question+p.prompt.typed+"█", width, screen.Bold)
		last = last[max(0, len(last)-most):]
	case height >= minHeadingHeight:
		last = []screen.Row{p.keys(width)}
	}
	messages := p.messages
	if p.search != nil && p.prompt == nil {
		messages = append(messages[:len(messages):len(messages)], p.search.String())
	}
	if p.running != "" && p.prompt == nil {
		messages = append(messages[:len(messages):len(messages)], p.running+" is under way")
	}
	var rows []screen.Row
	for _, m := range messages {
		rows = append(rows, wrapped(m, width, screen.Yellow)...)
	}
	return append(rows[:min(len(rows), most-len(last))], last...)
}

// wrapped wraps text into rows.
func wrapped(content string, width int, style screen.Style) []screen.Row {
	t := text{content: render.Escape(content), width: max(width, 1)}
	var rows []screen.Row
	for i := 0; ; i++ {
		line, ok := t.line(i)
		if !ok {
			return rows
		}
		rows = append(rows, screen.Row{{Text: line, Style: style}})
	}
}

// keys names as many keys as there is room for.
func (p *page) keys(width int) screen.Row {
	if p.mode != tree {
		return screen.Row{{Text: "↑ ↓", Style: screen.Bold}, {Text: " scroll  "}, {Text: "Esc", Style: screen.Bold}, {Text: " back"}}
	}
	var row screen.Row
	for _, b := range bindings() {
		if b.short == "" {
			continue
		}
		next := append(row[:len(row):len(row)], screen.Span{Text: b.shown, Style: screen.Bold}, screen.Span{Text: " " + b.short})
		if next.Width() > width {
			break
		}
		row = append(next, screen.Text("  ")...)
	}
	return row[:max(0, len(row)-1)]
}

// helpRows yields a row for each key.
func helpRows() func(n int) (screen.Row, bool) {
	var rows []screen.Row
	for _, b := range bindings() {
		rows = append(rows, screen.Row{{Text: fmt.Sprintf("  %-6s", b.shown), Style: screen.Bold}, {Text: b.long}})
	}
	return func(n int) (screen.Row, bool) { return at(rows, n) }
}
