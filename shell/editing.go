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
	wantsEditor         bool   // the user has asked for $EDITOR
	replacementLine     string // the text that replaceLineKey puts into the line, from $EDITOR or a history reference
	hint                hint
	changes             undoStack
	navigation

	menu         *menu  // nil if there are no suggestions
	justSelected bool   // the current key selected a menu entry
	menuExpanded bool   // the user pressed Tab or entered the menu, which may then use the whole window
	expandedFor  string // the line for which menuExpanded was set
	tabInserted  bool   // the Tab that set menuExpanded also inserted a common prefix
}

// editingKeys returns the bindings for the synthetic editing keys in keys.go.
func (e *editor) editingKeys() []prompt.ASCIICodeBind {
	var binds []prompt.ASCIICodeBind
	for key, do := range map[string]func(*prompt.Buffer){
		cutStartKey:       func(b *prompt.Buffer) { e.cutAround(b, b.Document().TextBeforeCursor(), "") },
		cutEndKey:         func(b *prompt.Buffer) { e.cutAround(b, "", b.Document().TextAfterCursor()) },
		cutWordKey:        func(b *prompt.Buffer) { e.cutAround(b, lastWord(b.Document().TextBeforeCursor(), " "), "") },
		cutNextKey:        func(b *prompt.Buffer) { e.cutAround(b, "", throughFirstWord(b.Document().TextAfterCursor())) },
		lastArgumentKey:   e.insertLastArgument,
		pasteBegin:        e.paste,
		unselectedUpKey:   func(b *prompt.Buffer) { e.moveVertically(b, -1) },
		unselectedDownKey: func(b *prompt.Buffer) { e.moveVertically(b, 1) },
		editorKey: func(b *prompt.Buffer) {
			e.editMatch(b)
			e.wantsEditor = true
			e.term.inject(exitInputKey)
		},
		replaceLineKey: func(b *prompt.Buffer) { replaceLine(b, e.replacementLine) },
	} {
		binds = append(binds, prompt.ASCIICodeBind{ASCIICode: []byte(key), Fn: do})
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
	e.cutAround(b, lastWord(b.Document().TextBeforeCursor(), "/ "), "")
}

// lastWord returns the last word of text with the separators that follow it. A newline is always a separator.
func lastWord(text, separators string) string {
	separators += editorNewline
	kept := strings.TrimRightFunc(strings.TrimRight(text, separators), func(r rune) bool { return !strings.ContainsRune(separators, r) })
	return text[len(kept):]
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
	text := e.term.pasted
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

// trackChange resets the state of the menu and the history keys when the line changes.
func (e *editor) trackChange(doc prompt.Document) {
	e.menuExpanded = e.menuExpanded && e.expandedFor == lastLine(doc.TextBeforeCursor())
	e.menuClosed = e.menuClosed && doc.Text == e.previousText
	e.previousText = doc.Text
	e.browsing = e.browsing && e.input.after == "" && e.isRecalled(doc.Text)
}

// closeMenu hides the suggestions until the line changes or Tab asks for them.
func (e *editor) closeMenu(b *prompt.Buffer) {
	e.previousText = b.Text()
	e.menuClosed = true
	e.menuExpanded = false
	e.menu = nil
}

// wordAfterCursor returns the part of the current word or path component after the cursor. Completing there would
// duplicate that text.
func wordAfterCursor(doc *prompt.Document) string {
	before := lastLine(doc.TextBeforeCursor())
	line, at := before+firstLine(doc.TextAfterCursor()), len(before)
	if at == len(line) {
		return ""
	}

	l := lexer{line: line, dialect: native}
	for _, t := range l.tokens() {
		if t.operator || at < t.from || at >= t.to {
			continue
		}
		rest := line[at:t.to]
		if at > t.from && t.text == line[t.from:t.to] { // in an unquoted path, each component is completed separately
			rest, _, _ = strings.Cut(rest, "/")
		}
		return rest
	}
	return ""
}
