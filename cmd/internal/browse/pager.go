package browse

import (
	"fmt"
	"math"
	"sort"

	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// document is a long text with header and footer rows.
type document struct {
	head []screen.Row
	text *wrappedText
	tail []screen.Row
}

// countRows returns the number of rows, but at most limit, so that a long text need not be wrapped
// completely.
func (d document) countRows(limit int) int {
	return min(limit, len(d.head)+d.text.countRows(limit)+len(d.tail))
}

// row renders row n. An earlier call to countRows must have wrapped the text that far. match is the index of
// the selected search match.
func (d document) row(n, match int) screen.Row {
	if n < len(d.head) {
		return d.head[n]
	}
	n -= len(d.head)
	if rows := d.text.countRows(n + 1); n >= rows {
		return d.tail[n-rows]
	}
	return d.text.draw(n, match)
}

// pager is the state of the full-window viewer, which shows either the selected znode or the help page.
type pager struct {
	showsHelp bool
	top       int    // the first row in view
	query     string // the search text entered after "/"
	match     int    // the index of the current match
	previous  *pager // the pager that Esc returns to; nil means the tree
}

func (p *page) showValue() { p.pager = &pager{} }

func (p *page) showHelp() {
	if p.pager == nil || !p.pager.showsHelp {
		p.pager = &pager{showsHelp: true, previous: p.pager}
	}
}

// pagerBindings returns the pager's key bindings, which follow less(1).
func pagerBindings() []binding {
	scroll := func(rows func(height int) int) func(*page) {
		return func(p *page) { p.pager.top = max(0, p.pager.top+rows(p.height)) }
	}
	return []binding{
		{[]string{"esc", "q", "left"}, "Esc", "back", "go back (also q or ←)", func(p *page) { p.pager = p.pager.previous }},
		{[]string{"up", "k"}, "↑↓", "scroll", "scroll (also j, k, b, Space, u, d, g and G, as in less)", scroll(func(int) int { return -1 })},
		{[]string{"/"}, "/", "find", "search the text, ignoring case", (*page).promptPagerSearch},
		{[]string{"n"}, "n N", "next, previous", "go to the next or previous match", func(p *page) { p.showMatch(p.pager.match + 1) }},
		{[]string{"y"}, "y", "clipboard", "copy the value to the clipboard", (*page).copyValueToClipboard},
		{keys: []string{"N"}, action: func(p *page) { p.showMatch(p.pager.match - 1) }},
		{keys: []string{"down", "j", "enter"}, action: scroll(func(int) int { return 1 })},
		{keys: []string{"pgup", "ctrl+b", "b"}, action: scroll(func(height int) int { return -height })},
		{keys: []string{"pgdown", "ctrl+f", "f", "space"}, action: scroll(func(height int) int { return height })},
		{keys: []string{"ctrl+u", "u"}, action: scroll(func(height int) int { return -height / 2 })},
		{keys: []string{"ctrl+d", "d"}, action: scroll(func(height int) int { return height / 2 })},
		{keys: []string{"home", "g"}, action: func(p *page) { p.pager.top = 0 }},
		// pagerRows clamps this position to the last page.
		{keys: []string{"end", "G"}, action: func(p *page) { p.pager.top = math.MaxInt32 / 2 }},
		{keys: []string{"?"}, action: (*page).showHelp},
		{keys: []string{"ctrl+c"}, action: (*page).quit},
	}
}

// document returns the pager's content, with search matches highlighted.
func (p *page) document() document {
	d := p.details(p.width)
	if p.pager.showsHelp {
		d = document{text: helpText()}
		d.text.setWidth(p.width)
	}
	d.text.highlight(p.pager.query)
	return d
}

// pagerRows returns the visible rows and a description of the scroll position for the heading.
func (p *page) pagerRows() (rows []screen.Row, position string) {
	d := p.document()
	end := d.countRows(p.pager.top + p.height)
	p.pager.top = max(0, end-p.height)
	for n := p.pager.top; n < end; n++ {
		rows = append(rows, d.row(n, p.pager.match))
	}

	shown := d.text.countRows(max(0, end-len(d.head)))
	if shown == 0 {
		return rows, ""
	}
	first, last := d.text.rows[min(max(0, p.pager.top-len(d.head)), shown-1)], d.text.rows[shown-1]
	position = fmt.Sprintf("lines %d-%d", first.line, last.line)
	if first.line == last.line {
		position = fmt.Sprintf("line %d", first.line)
	}
	return rows, fmt.Sprintf("%s of %d, %d%%", position, d.text.lineCount, 100*int64(last.to)/int64(len(d.text.Plain)))
}

// promptPagerSearch prompts for a search text and shows the first match at or below the top of the window.
func (p *page) promptPagerSearch() {
	p.prompt = &prompt{
		question: "/",
		onSubmit: func(typed string) {
			if typed == "" { // repeat the previous search, as less does
				p.showMatch(p.pager.match + 1)
				return
			}
			p.pager.query = typed
			d, from := p.document(), 0
			if n := d.text.countRows(max(0, p.pager.top-len(d.head))); n > 0 {
				from = d.text.rows[n-1].to
			}
			p.showMatch(sort.Search(len(d.text.matches), func(i int) bool { return d.text.matches[i].From >= from }))
		},
	}
}

// showMatch selects a match and scrolls to it. The index wraps around.
func (p *page) showMatch(index int) {
	d := p.document()
	n := len(d.text.matches)
	if p.pager.query == "" {
		p.addMessage(noSearchMessage)
	}
	if n == 0 {
		return
	}

	p.pager.match = (index + n) % n
	row := len(d.head) + d.text.rowAt(d.text.matches[p.pager.match].From)
	if row < p.pager.top || row >= p.pager.top+p.height-1 { // the search status may cover the last row
		p.pager.top = max(0, row-p.height/3)
	}
}

// pagerSearchState returns the status line of the pager's search, or "" if there is no search.
func (p *page) pagerSearchState() string {
	if p.pager.query == "" {
		return ""
	}
	n := len(p.document().text.matches)
	p.pager.match = min(p.pager.match, max(0, n-1)) // the value may have changed
	return describeMatch(p.pager.match, n, p.pager.query)
}

// helpText returns the help page, which lists the key bindings.
func helpText() *wrappedText {
	var parts []palette.Text
	section := func(title string, all []binding) {
		parts = append(parts, palette.Bold.Text(title+"\n"))
		for _, b := range all {
			if b.longHelp != "" {
				parts = append(parts, palette.Command.Text(fmt.Sprintf("  %-6s", b.keyLabel)), palette.Plain.Text(b.longHelp+"\n"))
			}
		}
	}

	section("In the tree", treeBindings())
	section("\nIn a value", pagerBindings())
	return newWrappedText(palette.Join(parts...))
}
