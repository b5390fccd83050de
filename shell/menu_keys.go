//go:build linux || darwin || windows

package shell

import (
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// menuMoves maps each synthetic menu key to its effect on the selection.
var menuMoves = map[string]func(*menu){
	nextEntryKey:      func(m *menu) { m.step(1) },
	previousEntryKey:  func(m *menu) { m.step(-1) },
	nextColumnKey:     func(m *menu) { m.jump(m.rows) },
	previousColumnKey: func(m *menu) { m.jump(-m.rows) },
	nextPageKey:       func(m *menu) { m.jump(m.pageSize()) },
	previousPageKey:   func(m *menu) { m.jump(-m.pageSize()) },
}

// menuKeys returns the bindings for menuMoves and for Enter.
func (e *editor) menuKeys() (binds []prompt.ASCIICodeBind) {
	for key, move := range menuMoves {
		binds = append(binds, prompt.ASCIICodeBind{
			ASCIICode: []byte(key),
			Fn: func(b *prompt.Buffer) {
				if e.search != nil {
					move(&e.search.menu)
				} else if e.awaitMenu(b) {
					e.moveSelection(b, move)
				}
			},
		})
	}
	return append(binds, prompt.ASCIICodeBind{ASCIICode: []byte(acceptEntryKey), Fn: e.acceptSelection})
}

// moveSelection changes the selection, and reports whether a menu is open. The selected entry is written into the
// line immediately, so any key that does not belong to the menu accepts it.
func (e *editor) moveSelection(b *prompt.Buffer, move func(*menu)) bool {
	m, line := e.menu, lastLine(b.Document().TextBeforeCursor())
	if m == nil || m.line() != line {
		return false
	}

	move(m)
	b.DeleteBeforeCursor(utf8.RuneCountInString(line))
	b.InsertText(m.line(), false, true)
	e.menuExpanded = true
	e.expandedFor = m.typed
	e.tabInserted = false
	e.justSelected = m.selected != noSelection
	return true
}
