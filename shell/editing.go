//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// editing holds the state of the editing features that go-prompt lacks.
type editing struct {
	killBuffer          string // the kill buffer, inserted by Ctrl-Y
	lineAfterCut        string // the line after the last cut; if it is unchanged, the next cut extends the kill buffer
	lastArg             string // the word last inserted by Alt-. (insert last argument)
	lineAfterLastArg    string // the line after that insertion
	lastArgHistoryIndex int    // the index of the history line that lastArg came from
	menuClosed          bool   // Esc closed the menu; reset when the line changes
	previousText        string // the line after the previous key press
	draft               string // the text that the user typed, as opposed to a line recalled with Up or Down
	fromHistory         bool   // the line is from the history
	wantsEditor         bool   // the user has asked for $EDITOR
	replacementLine     string // the text that replaceLineKey puts into the line, from $EDITOR or a history reference
	hint                hint
	changes             undoStack

	menu         *menu  // nil if there are no suggestions
	justSelected bool   // the current key selected a menu entry
	expandedFor  string // the line for which the user entered the menu, which may then use the whole window
}

// editingKeys returns the bindings for the synthetic editing keys in keys.go.
func (e *editor) editingKeys() []prompt.ASCIICodeBind {
	var binds []prompt.ASCIICodeBind
	for key, do := range map[string]func(*prompt.Buffer){
		cutStartKey:       func(b *prompt.Buffer) { e.cutAround(b, b.Document().TextBeforeCursor(), "") },
		cutEndKey:         func(b *prompt.Buffer) { e.cutAround(b, "", b.Document().TextAfterCursor()) },
		cutWordKey:        func(b *prompt.Buffer) { e.cutAround(b, b.Document().GetWordBeforeCursorWithSpace(), "") },
		cutNextKey:        func(b *prompt.Buffer) { e.cutAround(b, "", throughFirstWord(b.Document().TextAfterCursor())) },
		lastArgumentKey:   e.insertLastArgument,
		pasteBegin:        e.paste,
		unselectedDownKey: e.moveDown,
		editorKey: func(b *prompt.Buffer) {
			e.editMatch(b)
			e.wantsEditor = true
			e.term.inject(exitInputKey)
			e.term.unblockKeys(false)
		},
		replaceLineKey: func(b *prompt.Buffer) { replaceLine(b, e.replacementLine) },
	} {
		binds = append(binds, prompt.ASCIICodeBind{ASCIICode: []byte(key), Fn: func(b *prompt.Buffer) {
			do(b)
			e.text = b.Text()
		}})
	}
	return binds
}

// cutAround deletes the texts before and after the cursor, and keeps them for Ctrl-Y.
func (e *editor) cutAround(b *prompt.Buffer, before, after string) {
	if before+after == "" {
		return
	}
	if b.Text() != e.lineAfterCut {
		e.killBuffer = ""
	}
	e.killBuffer = before + e.killBuffer + after
	b.CursorRight(utf8.RuneCountInString(after))
	b.DeleteBeforeCursor(utf8.RuneCountInString(before + after))
	e.lineAfterCut = b.Text()
}

// cutPathComponent cuts the path component or word before the cursor.
func (e *editor) cutPathComponent(b *prompt.Buffer) {
	text := b.Document().TextBeforeCursor()
	kept := strings.LastIndexAny(strings.TrimRight(text, "/ "), "/ ") + 1
	e.cutAround(b, text[kept:], "")
}

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

func isNotAlphanumeric(r rune) bool { return !isAlphanumeric(r) }

// throughFirstWord returns text up to the end of its first alphanumeric run.
func throughFirstWord(text string) string {
	return strings.TrimSuffix(text, strings.TrimLeftFunc(strings.TrimLeftFunc(text, isNotAlphanumeric), isAlphanumeric))
}

// moveWordLeft moves to the start of the previous alphanumeric run, so it stops inside paths and JSON.
func moveWordLeft(b *prompt.Buffer) {
	text := b.Document().TextBeforeCursor()
	kept := strings.TrimRightFunc(strings.TrimRightFunc(text, isNotAlphanumeric), isAlphanumeric)
	b.CursorLeft(utf8.RuneCountInString(text[len(kept):]))
}

// moveWordRight moves past the next alphanumeric run. At the end of the line, it accepts one word of the
// history hint.
func (e *editor) moveWordRight(b *prompt.Buffer) {
	b.InsertText(throughFirstWord(e.remainingHint(b)), false, true)
	b.CursorRight(utf8.RuneCountInString(throughFirstWord(b.Document().TextAfterCursor())))
}

// transpose swaps the characters around the cursor, or the last two of the line.
func transpose(b *prompt.Buffer) {
	if b.Document().TextBeforeCursor() == "" || utf8.RuneCountInString(b.Text()) < 2 {
		return
	}
	b.CursorRight(1)
	pair := []rune(b.DeleteBeforeCursor(2))
	b.InsertText(string([]rune{pair[1], pair[0]}), false, true)
}

// moveDown handles the Down key when no suggestion is selected. It ends a history search, or else enters the
// menu. If there is no menu or the user is browsing the history, it moves to the next history entry.
func (e *editor) moveDown(b *prompt.Buffer) {
	switch {
	case e.search != nil:
		e.editMatch(b)
	case e.menu != nil && !e.fromHistory:
		e.term.inject("\t")
	default:
		e.term.inject(keyDown)
	}
	e.term.unblockKeys(false)
}

// insertLastArgument inserts the last word of the previous line. Each repetition goes one line back.
func (e *editor) insertLastArgument(b *prompt.Buffer) {
	if e.lineAfterLastArg == "" || e.lineAfterLastArg != b.Text() || !strings.HasSuffix(b.Document().TextBeforeCursor(), e.lastArg) {
		e.lastArg, e.lastArgHistoryIndex = "", len(e.history.lines)
	}
	for e.lastArgHistoryIndex > 0 {
		e.lastArgHistoryIndex--
		l := lexer{line: e.history.lines[e.lastArgHistoryIndex], dialect: native}
		tokens := l.tokens()
		for len(tokens) > 0 && tokens[len(tokens)-1].operator {
			tokens = tokens[:len(tokens)-1]
		}
		if len(tokens) == 0 {
			continue
		}
		last := tokens[len(tokens)-1]
		b.DeleteBeforeCursor(utf8.RuneCountInString(e.lastArg))
		e.lastArg = toEditor(l.line[last.from:last.to])
		b.InsertText(e.lastArg, false, true)
		e.lineAfterLastArg = b.Text()
		return
	}
}

// paste inserts pasted text. None of its characters acts as a key.
func (e *editor) paste(b *prompt.Buffer) {
	defer e.term.unblockKeys(e.search != nil)
	text := e.term.takePasted()
	if len(text) > maxLine {
		fmt.Fprintf(e.background, "the pasted text has more than %d bytes; the line is dropped\n", maxLine)
		e.term.inject(string(rune(keyInterrupt)))
		return
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text) // terminals send a line break as Enter
	if !e.isContinuationLine && e.search == nil {
		text = quotePaste(fromEditor(b.Document().TextBeforeCursor()), text)
	}
	b.InsertText(toEditor(text), false, true)
}

// trackChange updates the editing state when the line changes. It re-enables the menu, and restricts history
// navigation to entries that start with the typed text.
func (e *editor) trackChange(doc prompt.Document) {
	if doc.Text == e.previousText {
		return
	}
	e.previousText = doc.Text
	e.menuClosed = false
	if doc.LastKeyStroke() != 0 && e.search == nil { // go-prompt reports no key for a line recalled from the history
		e.draft = doc.Text
		e.filterHistory(doc.Text)
	}
	e.fromHistory = doc.Text != e.draft
}

// filterHistory restricts Up and Down to the history entries that start with prefix.
func (e *editor) filterHistory(prefix string) {
	prefix = fromEditor(prefix)
	var lines []string
	last := ""
	for _, line := range e.history.lines {
		if strings.HasPrefix(line, prefix) && line != last {
			lines = append(lines, toEditor(line))
			last = line
		}
	}
	e.setOption(prompt.OptionHistory(lines))
}

// closeMenu hides the suggestions until the line changes or Tab asks for them.
func (e *editor) closeMenu(b *prompt.Buffer) {
	e.previousText, e.menuClosed, e.menu = b.Text(), true, nil
}

// wordAfterCursor returns the part of the current word or path component after the cursor. Completing there would
// duplicate that text.
func wordAfterCursor(doc *prompt.Document) string {
	at := len(doc.TextBeforeCursor())
	if at == len(doc.Text) {
		return ""
	}
	l := lexer{line: doc.Text, dialect: native}
	for _, t := range l.tokens() {
		if t.operator || at < t.from || at >= t.to {
			continue
		}
		rest := doc.Text[at:t.to]
		if at > t.from && t.text == doc.Text[t.from:t.to] { // in an unquoted path, each component is completed separately
			rest, _, _ = strings.Cut(rest, "/")
		}
		return rest
	}
	return ""
}
