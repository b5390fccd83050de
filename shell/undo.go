//go:build linux || darwin || windows

package shell

import (
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// maxUndo is the number of changes of a line that can be undone.
const maxUndo = 200

// lineState is the text of the line, split at the cursor.
type lineState struct{ before, after string }

func stateOf(doc *prompt.Document) lineState {
	return lineState{doc.TextBeforeCursor(), doc.TextAfterCursor()}
}

func (s lineState) text() string { return s.before + s.after }

// undoStack holds earlier states of the line. Consecutive characters typed within a word count as one change.
type undoStack struct {
	earlier             []lineState
	current             lineState
	lastChangeAddedChar bool // the last change has added one character
}

// record notes the state of the line after a key.
func (u *undoStack) record(doc prompt.Document) {
	last := u.current
	u.current = stateOf(&doc)
	if doc.Text == last.text() {
		u.lastChangeAddedChar = u.lastChangeAddedChar && u.current == last
		return
	}
	added, grown := strings.CutPrefix(u.current.before, last.before)
	typed := grown && u.current.after == last.after && utf8.RuneCountInString(added) == 1
	if !typed || !u.lastChangeAddedChar || added == " " || added == "/" {
		u.earlier = append(u.earlier[max(0, len(u.earlier)+1-maxUndo):], last)
	}
	u.lastChangeAddedChar = typed
}

// undo restores the line before its last change.
func (u *undoStack) undo(b *prompt.Buffer) {
	if n := len(u.earlier); n > 0 {
		u.current, u.earlier, u.lastChangeAddedChar = u.earlier[n-1], u.earlier[:n-1], false
		replaceLine(b, u.current.before)
		b.InsertText(u.current.after, false, false)
	}
}
