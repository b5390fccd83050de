//go:build linux || darwin || windows

package shell

import (
	"context"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// minRows is the minimum window height for the editor. In a smaller window, go-prompt shows only an error.
const minRows = 6

// minMenuRows is the height to which a menu may grow before Tab is pressed, even in a small window.
const minMenuRows = 8

// editor holds the state of one call to Interactive. It calls go-prompt's Input once per line, because
// go-prompt's own loop exits the process on a signal. It reuses a single Prompt, because each Prompt leaks an
// open file.
type editor struct {
	*Shell
	term          *terminal
	completer     *completer
	prompt        *prompt.Prompt
	writer        *writer
	prefix        string // the prompt being displayed
	normalPrompt  string // the prompt while there is no search
	warningPrompt bool   // draw the prompt as a warning; see Shell.Warn

	// Only go-prompt's loop and its callbacks use the fields below.
	text               string // the line being edited
	lineSubmitted      bool   // the line was submitted with Enter
	exitInput          bool   // make go-prompt's Input return without submitting the line
	isContinuationLine bool   // the line continues a statement
	statementDiscarded bool   // Ctrl-C discarded a multi-line statement
	suspendRequested   bool   // Ctrl-Z was pressed
	acceptedLine       string // the line after a single suggestion is accepted
	suffix             string // text to insert after the accepted suggestion
	pendingTabLine     string // the line when Tab was pressed, if its suggestions were still pending
	recalledLine       string // the expansion of !! or !N, which prefills the next line
	size               prompt.WinSize
	search             *search // the active Ctrl-R search, or nil
	editing

	foreground foreground
}

func newEditor(ctx context.Context, s *Shell, term *terminal) *editor {
	e := &editor{Shell: s, term: term, foreground: foreground{childHasSignals: s.Busy}}
	e.completer = newCompleter(ctx, term.restoreOnPanic(s.completeWords), func() { term.inject(redrawKey) })
	e.writer = &writer{ConsoleWriter: prompt.NewStdoutWriter(), term: term, prefix: func() string { return e.prefix }, highlight: e.styled}
	options := []prompt.Option{
		prompt.OptionParser(term),
		prompt.OptionWriter(e.writer),
		prompt.OptionLivePrefix(func() (string, bool) { return e.prefix, true }),
		prompt.OptionPrefixTextColor(promptMarker),
		prompt.OptionInputTextColor(lineMarker),
		prompt.OptionMaxSuggestion(0), // reserve no rows for go-prompt's menu
		prompt.OptionBreakLineCallback(func(doc *prompt.Document) { e.writer.endLine(doc.LastKeyStroke() == prompt.ControlC) }),
		prompt.OptionAddKeyBind(
			prompt.KeyBind{Key: prompt.ControlM, Fn: func(*prompt.Buffer) { e.lineSubmitted = true }},
			prompt.KeyBind{Key: prompt.F23, Fn: e.interruptInput},
			prompt.KeyBind{Key: prompt.ControlLeft, Fn: moveWordLeft},
			prompt.KeyBind{Key: prompt.ControlRight, Fn: e.moveWordRight},
			prompt.KeyBind{Key: prompt.F21, Fn: e.handleFirstTab},
			prompt.KeyBind{Key: prompt.Tab, Fn: e.handleTab},
			prompt.KeyBind{Key: prompt.F24, Fn: e.finishCompletion},
			prompt.KeyBind{Key: prompt.ControlC, Fn: e.discardStatement},
			prompt.KeyBind{Key: prompt.ControlZ, Fn: func(*prompt.Buffer) { e.suspendRequested, e.exitInput = true, true }},
			prompt.KeyBind{Key: prompt.F20, Fn: e.cutPathComponent},
			prompt.KeyBind{Key: prompt.ControlY, Fn: func(b *prompt.Buffer) { b.InsertText(e.killBuffer, false, true) }},
			prompt.KeyBind{Key: prompt.ControlT, Fn: transpose},
			prompt.KeyBind{Key: prompt.ControlUnderscore, Fn: func(b *prompt.Buffer) { e.changes.undo(b) }},
			prompt.KeyBind{Key: prompt.Escape, Fn: e.closeMenu},
		),
		prompt.OptionAddASCIICodeBind(e.editingKeys()...),
		prompt.OptionAddASCIICodeBind(e.menuKeys()...),
		prompt.OptionAddKeyBind(e.hintKeys()...),
		prompt.OptionAddKeyBind(e.searchKeys()...),
		prompt.OptionSetExitCheckerOnInput(func(text string, _ bool) bool {
			e.text = text
			return e.exitInput
		}),
	}
	e.prompt = prompt.New(func(string) {}, e.beforeDraw, options...)
	return e
}

// read lets the user edit a line. more is false at EOF or when the shell must exit.
func (e *editor) read(ctx context.Context, continuing bool) (line string, more bool) {
	e.text = ""
	e.isContinuationLine = continuing
	e.statementDiscarded = false
	e.search = nil
	e.editing = editing{killBuffer: e.killBuffer}
	e.filterHistory("")
	if e.recalledLine != "" {
		e.replacementLine, e.recalledLine = toEditor(e.recalledLine), ""
		e.term.inject(replaceLineKey)
	}
	defer e.background.setInterrupt(nil)
	for {
		e.background.setInterrupt(func() { e.term.inject(exitInputKey) })
		e.lineSubmitted, e.exitInput = false, false
		e.updatePrompt()
		e.size = *e.term.GetWinSize()
		e.writer.hint, e.writer.columns, e.writer.menu = "", int(e.size.Col), nil
		line := e.prompt.Input()
		e.writer.resume()
		switch {
		case e.exitStatus() != 0:
			return "", false
		case e.lineSubmitted:
			return strings.TrimSuffix(fromEditor(line), "\n"), true // drop the trailing newline of pasted text
		case e.statementDiscarded:
			fmt.Fprint(e.Out, "\x1b[1A\r\x1b[J") // erase the empty line that go-prompt drew
			return "", true
		case !e.exitInput: // Ctrl-D
			return "", false
		case e.suspendRequested:
			e.suspendRequested = false
			Stop()
		case e.wantsEditor:
			e.wantsEditor = false
			e.editExternally(ctx)
		}
	}
}

// updatePrompt recomputes the prompt text and whether to draw it as a warning.
func (e *editor) updatePrompt() {
	e.normalPrompt = ""
	if e.Prompt != nil {
		e.normalPrompt = e.Prompt()
	}
	if e.isContinuationLine {
		e.normalPrompt = continuationPrompt
	}
	if e.search == nil {
		e.prefix = e.normalPrompt
	}
	e.warningPrompt = e.Warn != nil && e.Warn()
}

// styled returns the prompt or the typed line with its colours.
func (e *editor) styled(marker prompt.Color, text string) palette.Text {
	switch {
	case !palette.Enabled(os.Getenv):
	case marker == promptMarker && e.warningPrompt:
		return palette.Danger.Text(text)
	case e.FindCommand == nil || e.search != nil || e.isContinuationLine:
	case marker == promptMarker:
		return highlightPrompt(text)
	default:
		return e.highlight(fromEditor(text)).Map(toEditor)
	}
	return palette.Text{Plain: text}
}

// interruptInput erases the line and makes go-prompt's Input return; the text is kept for the next call. This is
// needed to print above the line, and after a resize, because go-prompt reads the window size only when Input
// starts. The erase uses the new width, since terminals rewrap the line on resize.
func (e *editor) interruptInput(b *prompt.Buffer) {
	e.exitInput = true
	columns := int(e.term.GetWinSize().Col)
	_, cell := fillGaps(e.prefix+b.Document().TextBeforeCursor(), 0, columns)
	e.writer.eraseLine(cell / columns)
}

// beforeDraw prepares the hint and the menu after each key. It is go-prompt's completion callback, but returns no
// suggestions because the writer draws the menu.
func (e *editor) beforeDraw(doc prompt.Document) []prompt.Suggest {
	e.writer.beforeCursor, e.writer.menu = doc.TextBeforeCursor(), nil
	switch {
	case doc.Text == "" && doc.LastKeyStroke() == 0:
		return nil // go-prompt passes an empty document to reset its list
	case e.justSelected: // a menu entry was just written into the line; keep the existing menu
		e.justSelected, e.hint, e.writer.hint = false, hint{}, ""
	default:
		e.trackChange(doc)
		e.updateHint(doc)
		e.menu = nil
		if e.search != nil {
			e.prefix = e.search.prompt(doc.Text, e.size)
			return nil
		}
		e.changes.record(doc)
		e.menu = e.suggest(doc)
	}
	if e.menu != nil {
		e.writer.menu = e.drawMenu(doc)
	}
	return nil
}

// suggest returns the menu for a line, or nil if it has none.
func (e *editor) suggest(doc prompt.Document) *menu {
	if e.isContinuationLine { // a continuation line is usually part of a value, so offer no completions
		return nil
	}
	line, list := doc.TextBeforeCursor(), e.completer.suggest(doc)
	if e.pendingTabLine != "" && !e.completer.isPending(e.pendingTabLine) {
		if e.pendingTabLine == line && list != nil {
			e.term.inject(firstTabKey)
		}
		e.pendingTabLine = ""
		e.term.releaseDelayed()
	}
	m := newMenu(line, list, e.completer.sourceSuggestions)
	if m == nil || e.menuClosed || wordAfterCursor(&doc) != "" {
		return nil
	}
	m.arrange(e.menuArea(doc.Text))
	return m
}

// menuArea returns the space for menu entries below line. It excludes the footer, and the last column because
// terminals differ in how they wrap there.
func (e *editor) menuArea(line string) (columns, rows int) {
	_, end := fillGaps(e.prefix+line, 0, int(e.size.Col))
	return int(e.size.Col) - 1, int(e.size.Row) - end/int(e.size.Col) - 2
}

// drawMenu returns the rows of the menu, aligned with the word being completed. A menu that opened by itself takes
// at most half of the window, so that typing does not scroll the last command's output away.
func (e *editor) drawMenu(doc prompt.Document) []string {
	typed := e.menu.typed
	columns, rows := e.menuArea(doc.Text)
	if e.expandedFor != typed {
		rows = min(rows, max(minMenuRows, int(e.size.Row)/2))
	}
	wordColumn := displayWidth(e.prefix+typed[:strings.LastIndexByte(typed, ' ')+1]) % int(e.size.Col)
	return e.menu.draw(columns, rows, wordColumn-1, e.FindCommand != nil && palette.Enabled(os.Getenv))
}

// setOption changes a go-prompt option.
func (e *editor) setOption(option prompt.Option) {
	_ = option(e.prompt) // cannot fail
}

// displayWidth returns the number of terminal columns that text occupies, as measured by go-prompt.
func displayWidth(text string) int {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return len(text)
	}
	b := prompt.NewBuffer()
	b.InsertText(text, false, true)
	return b.DisplayCursorPosition()
}

// handleFirstTab handles Tab when no suggestion is selected. It inserts the common prefix of all suggestions.
// If there is nothing to insert, it passes the key to handleTab, which selects a suggestion. If the
// suggestions are still pending, it briefly delays further keys.
func (e *editor) handleFirstTab(b *prompt.Buffer) {
	defer e.term.unblockKeys(false)
	e.menuClosed = false
	if e.isContinuationLine && e.search == nil { // a continuation line is usually part of a value, so insert a literal tab
		b.InsertText(toEditor("\t"), false, true)
		return
	}
	if rest := wordAfterCursor(b.Document()); rest != "" {
		b.CursorRight(utf8.RuneCountInString(rest))
		e.term.inject(firstTabKey)
		return
	}
	line := b.Document().TextBeforeCursor()
	if e.search == nil && e.completer.isPending(line) {
		e.pendingTabLine = line
		e.term.delayKeys()
		return
	}
	if rest := e.completer.commonPrefixRemainder(line); rest != "" && e.search == nil {
		b.InsertText(rest, false, true)
		e.expandedFor = line + rest
		return
	}
	e.term.inject("\t")
}

// handleTab selects the next suggestion, and accepts it if it is the only one.
func (e *editor) handleTab(b *prompt.Buffer) {
	defer e.term.unblockKeys(false)
	if !e.moveSelection(b, menuMoves[nextEntryKey]) || len(e.menu.entries) != 1 || !e.justSelected {
		return
	}
	text := e.menu.entries[0].Text
	e.acceptedLine = e.menu.line()
	switch s := e.menu.sources[0]; {
	case strings.HasSuffix(strings.TrimRight(text, `'"`), "/"):
		e.suffix = ""
	case s.Parent:
		e.suffix = "/"
		e.term.swallowSlash()
	case s.Open:
		e.suffix = ""
	default:
		e.suffix = " "
	}
	e.term.inject(acceptKey)
}

// discardStatement handles Ctrl-C. It resets the editing state and, in a multi-line statement, also discards
// the earlier lines.
func (e *editor) discardStatement(*prompt.Buffer) {
	e.editing, e.writer.hint = editing{killBuffer: e.killBuffer}, ""
	e.completer.reset()
	e.filterHistory("")
	if e.isContinuationLine {
		e.statementDiscarded, e.exitInput = true, true
	}
}

// finishCompletion appends the space or slash, if any, that follows an accepted suggestion.
func (e *editor) finishCompletion(b *prompt.Buffer) {
	line := b.Document().TextBeforeCursor()
	if line == e.acceptedLine && line != "" && b.Document().TextAfterCursor() == "" {
		if raw, form := requoteForSlash(line); e.suffix == "/" && form != raw {
			b.DeleteBeforeCursor(utf8.RuneCountInString(raw))
			b.InsertText(form, false, true)
		}
		b.InsertText(e.suffix, false, true)
	}
	if strings.HasSuffix(line, "/") && strings.HasPrefix(b.Document().TextAfterCursor(), "/") {
		b.Delete(1)
	}
	e.acceptedLine = ""
}
