package browse

import (
	"bytes"
	"io"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/ops"
)

// page is the browser's UI state, including cached data for the visible znodes.
type page struct {
	app           *cli.App // for commands in the background
	foregroundApp *cli.App // for commands that take over the terminal
	window        *screen.Window
	state         cli.PromptState

	root             *branch
	selected         string // the path of the selected znode
	pendingSelection string // a new znode to select when it appears; cleared by the next key press
	justExpanded     string // the znode that was expanded last, until the selection leaves it
	row              int    // the last known row of the selected znode
	top              int    // the first row in view
	height           int    // the number of rows available to the tree or the pager
	width            int

	cache            readCache
	value            znodeValue
	search           *search
	pager            *pager // nil while the tree is shown
	prompt           *prompt
	question         *question     // the open confirmation; it takes keys before prompt does
	messages         []string      // shown until the next key press
	commandFailed    bool          // the messages come from a failed command
	runningCommand   string        // the command line running in the background, or ""
	quitWarningShown bool          // the user was warned that quitting cancels the command
	outputAfterClose *bytes.Buffer // the command's messages after the window closed

	keyCount  int    // number of key presses so far
	typedWord string // the current run of printable characters typed in the tree view
	keyInWord bool   // the last key in the tree view continued a word; see stray_typing.go
}

func newPage(a *cli.App, w *screen.Window, at string, lateOutput *bytes.Buffer) *page {
	p := &page{foregroundApp: a.Clone(), window: w, state: a.Sessions.PromptState(), root: newBranch("/"), selected: at, outputAfterClose: lateOutput}
	p.app = a.Nested(cli.Streams{In: cli.NoInput, Out: io.Discard, Err: &commandIO{page: p}})
	p.watchChildren(p.root)
	p.reveal(at)
	p.scheduleRefresh()
	return p
}

// moveSelection moves the selection down by n rows, or up if n is negative.
func (p *page) moveSelection(n int) {
	rows := 1 + p.root.rowsBelow()
	p.selectRow(min(max(p.selectedRow()+n, 0), rows-1))
}

// selectRow selects the znode in the given row. The root is row 0.
func (p *page) selectRow(row int) {
	for l := range p.rows(row) {
		p.row, p.selected = row, l.path
		break
	}
}

// selectedRow returns the row of the selected znode. If the znode is gone, it selects a neighbour.
func (p *page) selectedRow() int {
	if p.pendingSelection != "" {
		if _, appeared := p.root.rowIndex(p.pendingSelection); appeared {
			p.selected, p.pendingSelection = p.pendingSelection, ""
		}
	}

	if p.selected == "/" {
		p.row = 0
		return 0
	}

	row, found := p.root.rowIndex(p.selected)
	if found {
		p.row = row + 1
		return p.row
	}

	if p.root.find(ops.Parent(p.selected)).isLoading() { // the parent's children are still loading
		return p.row
	}
	p.selectRow(min(row+1, p.root.rowsBelow()))
	return p.row
}

// isLoading reports whether the children of b are not known yet.
func (b *branch) isLoading() bool { return b != nil && !b.loaded && b.err == nil }

// rows yields the rows of the tree, starting at row index from.
func (p *page) rows(from int) func(yield func(treeRow) bool) {
	return func(yield func(treeRow) bool) {
		if from == 0 && !yield(treeRow{"/", 0, p.root}) {
			return
		}
		for l := range p.root.descendantRows(max(from-1, 0), 1) {
			if !yield(l) {
				return
			}
		}
	}
}

// visibleRows scrolls the selected row into view and returns the rows that fit in the window.
func (p *page) visibleRows() []treeRow {
	row := p.selectedRow()
	if p.height == 0 {
		return nil // nothing was drawn yet
	}

	if d := p.root.find(p.selected); d != nil && p.selected == p.justExpanded { // also show as many children as fit
		p.top = max(p.top, row+d.rowsBelow()-p.height+1)
	} else if p.selected != p.justExpanded {
		p.justExpanded = ""
	}
	p.top = min(p.top, row, max(0, 1+p.root.rowsBelow()-p.height))
	p.top = max(p.top, row-p.height+1)

	var all []treeRow
	for l := range p.rows(p.top) {
		if len(all) >= p.height {
			break
		}
		all = append(all, l)
	}
	return all
}

// expand expands the selected znode. If it is already expanded, expand moves the selection down one row.
func (p *page) expand() {
	found, known := p.cache.stats[p.selected]
	switch {
	case p.selected == "/", p.root.find(p.selected) != nil:
		p.moveSelection(1)
	case known && found.Err == nil && found.Stat.NumChildren == 0:
		p.addMessage(p.selected + " has no children")
	default:
		p.justExpanded = p.selected
		p.watchChildren(p.root.find(ops.Parent(p.selected)).expand(p.selected))
	}
}

// openSelected shows the value of the selected znode, or expands the znode if it has children but no value.
func (p *page) openSelected() {
	if stat := p.cache.stats[p.selected].Stat; stat.DataLength == 0 && stat.NumChildren > 0 {
		p.expand()
	} else {
		p.showValue()
	}
}

// collapse collapses the selected znode. If it is not expanded, collapse selects its parent.
func (p *page) collapse() {
	parent := p.root.find(ops.Parent(p.selected))
	if d := p.root.find(p.selected); d != nil && d != p.root {
		parent.collapse(d)
		return
	}
	p.selected = ops.Parent(p.selected)
}

// reveal selects a znode, expands its ancestors and clears all filters.
func (p *page) reveal(path string) {
	var above []string
	for at := path; at != "/"; at = ops.Parent(at) {
		above = append(above, ops.Parent(at))
	}
	p.root.clearFilters()
	for _, ancestor := range slices.Backward(above) {
		if ancestor != "/" && p.root.find(ancestor) == nil {
			p.watchChildren(p.root.find(ops.Parent(ancestor)).expand(ancestor))
		}
	}
	p.selected = path
}
