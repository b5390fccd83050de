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

// record notes the state of the line after a key. Typed text is recorded character by character, so that the changes do
// not depend on how many characters arrived together.
func (u *undoStack) record(state lineState, typed bool) {
	if added, grown := strings.CutPrefix(state.before, u.current.before); typed && grown {
		start := len(u.current.before)
		for _, r := range added {
			start += utf8.RuneLen(r)
			u.push(lineState{state.before[:start], state.after}, string(r))
		}
	}

	last := u.current
	if state.text() == last.text() {
		u.current = state
		u.lastChangeAddedChar = u.lastChangeAddedChar && u.current == last
		return
	}

	added, grown := strings.CutPrefix(state.before, last.before)
	if !grown || state.after != last.after || utf8.RuneCountInString(added) != 1 {
		added = ""
	}
	u.push(state, added)
}

// push records a change. char is the character that it added, or "" for any other change.
func (u *undoStack) push(state lineState, char string) {
	if char == "" || char == " " || char == "/" || !u.lastChangeAddedChar {
		u.earlier = append(u.earlier[max(0, len(u.earlier)+1-maxUndo):], u.current)
	}
	u.current, u.lastChangeAddedChar = state, char != ""
}

// undo restores the line before its last change.
func (u *undoStack) undo(b *prompt.Buffer) {
	if n := len(u.earlier); n > 0 {
		u.current = u.earlier[n-1]
		u.earlier = u.earlier[:n-1]
		u.lastChangeAddedChar = false
		replaceLine(b, u.current.before)
		b.InsertText(u.current.after, false, false)
	}
}
