//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/encodedurl"
	"github.com/zooctl/zooctl/internal/text/palette"
)

const (
	// cellPadding is the width of the spaces around a name or a description.
	cellPadding = 2
	// reservedDescriptionWidth is the number of columns kept free for descriptions when long names are
	// shortened.
	reservedDescriptionWidth = 18
	// noSelection is the value of menu.selected while the line shows what the user typed.
	noSelection = -1
)

// menu lays out and draws a list of completions or history lines. go-prompt's own menu is not used, because it
// has no columns, pages or footer.
type menu struct {
	typed    string           // the line before the cursor when the menu opened
	entries  []prompt.Suggest // each replaces the text after the last space in typed
	sources  []Suggestion     // the source of each entry
	total    int              // the number of matches, including those that have no entry
	hasTotal bool             // the completer reported a Total, possibly in a hidden entry
	selected int

	labels           []string // the text shown for each entry, before elision
	labelWidth       int
	descriptionWidth int // 0 if only the footer shows a description
	rows, columns    int // the size of a page, which is filled column by column
}

// newMenu returns a menu without a selection, or nil if there is nothing to show.
func newMenu(typed string, entries []prompt.Suggest, sources []Suggestion) *menu {
	m := &menu{typed: typed, selected: noSelection}
	for i, entry := range entries {
		if !sources[i].Hidden {
			m.entries, m.sources = append(m.entries, entry), append(m.sources, sources[i])
		}
	}
	if len(m.entries) == 0 {
		return nil
	}

	m.total = max(len(m.entries), sources[0].Total)
	m.hasTotal = sources[0].Total > 0
	return m
}

// line returns the line before the cursor with the selected entry filled in.
func (m *menu) line() string {
	if m.selected == noSelection {
		return m.typed
	}
	return m.typed[:strings.LastIndexByte(m.typed, ' ')+1] + m.entries[m.selected].Text
}

// step selects the next (1) or previous (-1) entry. The typed text comes between the last entry and the first.
func (m *menu) step(direction int) {
	states := len(m.entries) + 1
	m.selected = (m.selected+1+direction+states)%states - 1
}

// jump moves the selection by n entries, stopping at the first or last.
func (m *menu) jump(n int) { m.selected = min(max(max(m.selected, 0)+n, 0), len(m.entries)-1) }

func (m *menu) pageSize() int { return m.rows * m.columns }

// arrange chooses the labels and the number of columns for an area of the given size. It uses several columns only
// if one column would need paging.
func (m *menu) arrange(areaWidth, areaHeight int) {
	room := max(areaWidth-cellPadding-reservedDescriptionWidth, areaWidth/2)
	long := len(m.entries) > areaHeight
	list := stripTypedPrefix(m.readableEntries(), m.typed, room, long)

	m.labels = nil
	m.labelWidth = 0
	m.descriptionWidth = 0
	for _, entry := range list {
		m.labels = append(m.labels, entry.Text)
		m.labelWidth = max(m.labelWidth, min(displayWidth(entry.Text), room))
		m.descriptionWidth = max(m.descriptionWidth, displayWidth(entry.Description))
	}

	// Omit descriptions from a multi-column list that reports a Total, such as a list of znodes. Those
	// descriptions arrive asynchronously and would shift the columns.
	if long && m.hasTotal && 2*(m.labelWidth+cellPadding) <= areaWidth {
		m.descriptionWidth = 0
	}
	m.descriptionWidth = max(0, min(m.descriptionWidth, areaWidth-m.labelWidth-2*cellPadding))

	m.columns = 1
	if long {
		m.columns = max(1, areaWidth/m.cellWidth())
	}
}

// readableEntries returns the entries with znode names decoded as in a listing. Only a list of znodes has a total.
// The decoded names are only displayed; Tab inserts the stored name.
func (m *menu) readableEntries() []prompt.Suggest {
	if !m.hasTotal {
		return m.entries
	}

	// A name could otherwise smuggle escape sequences to the terminal.
	isUnprintable := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }

	entries := slices.Clone(m.entries)
	for i, entry := range entries {
		if decoded := encodedurl.DecodePath(entry.Text); !strings.ContainsFunc(decoded, isUnprintable) {
			entries[i].Text = decoded
		}
	}
	return entries
}

func (m *menu) cellWidth() int {
	if m.descriptionWidth == 0 {
		return m.labelWidth + cellPadding
	}
	return m.labelWidth + m.descriptionWidth + 2*cellPadding
}

// draw returns the page that contains the selection: at most height rows, and a footer. The rows are indented by
// up to indent columns.
func (m *menu) draw(areaWidth, height, indent int, colour bool) []string {
	m.rows = max(1, min(height, (len(m.entries)+m.columns-1)/m.columns))
	if height < 1 {
		return nil
	}

	first := max(m.selected, 0) / m.pageSize() * m.pageSize()
	end := min(first+m.pageSize(), len(m.entries))
	indent = max(0, min(indent, areaWidth-m.columns*m.cellWidth()))

	rows := make([]string, min(m.rows, end-first))
	for row := range rows {
		rows[row] = strings.Repeat(" ", indent) + normalText
		for i := first + row; i < end; i += m.rows {
			rows[row] += m.drawEntry(i, m.labels[first:end], colour)
		}
	}

	if m.total == 1 {
		return rows
	}
	footer := truncate(" "+m.footer(first, end), areaWidth)
	return append(rows, strings.Repeat(" ", min(indent, areaWidth-displayWidth(footer)))+faintText+footer+normalText)
}

// drawEntry draws entry i. A long label is shortened so that it still differs from the other labels in page.
func (m *menu) drawEntry(i int, page []string, colour bool) string {
	label := pad(elide.Name(palette.Text{Plain: m.labels[i]}, page, m.labelWidth, displayWidth).Plain, m.labelWidth)
	description := ""
	if m.descriptionWidth > 0 {
		description = pad(truncate(m.entries[i].Description, m.descriptionWidth), m.descriptionWidth)
	}

	switch {
	case i == m.selected:
		return reverseText + label + description + normalText
	case colour && m.sources[i].Parent:
		label = palette.Parent.Paint(label)
	case colour && m.sources[i].Ephemeral:
		label = palette.Ephemeral.Paint(label)
	}
	if description == "" {
		return label
	}
	return label + faintText + description + normalText
}

// footer describes the position within the list, given the range of entries on the page.
func (m *menu) footer(first, end int) string {
	text := fmt.Sprintf("%d-%d of %d", first+1, end, m.total)
	if m.selected != noSelection {
		text = fmt.Sprintf("%d of %d", m.selected+1, m.total)
		if description := m.entries[m.selected].Description; description != "" && m.descriptionWidth == 0 {
			text += " (" + description + ")"
		}
	}

	switch {
	case end < len(m.entries):
		text += "  PgDn: next page"
	case end < m.total:
		text += "  type more to see the rest"
	case first > 0:
		text += "  PgUp: previous page"
	}
	return text
}

// pad fills text to the given width, and adds a space on each side.
func pad(text string, columns int) string {
	return " " + strings.Map(displayRune, text) + strings.Repeat(" ", max(0, columns-displayWidth(text))+1)
}
