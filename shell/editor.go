//go:build linux || darwin || windows

package shell

import (
	"context"
	"os"
	"strings"
	"sync/atomic"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// minRows is the minimum window height for starting the editor. A smaller window has no room for the menu.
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
	display       display
	prefix        string // the prompt being displayed
	normalPrompt  string // the prompt while there is no search
	warningPrompt bool   // draw the prompt as a warning; see Shell.Warn

	// Other goroutines set these flags for handleEvents.
	suggestionsChanged, repaintScheduled, repaintDue atomic.Bool

	// Only go-prompt's loop and its callbacks use the fields below.
	input              lineState       // the text being edited
	doc                prompt.Document // the same text, as go-prompt represents it
	typedText          bool            // the current key is a run of printable characters
	drawn              lineState       // the input before the current key
	menuRows           []string        // the menu to draw
	lineSubmitted      bool            // the line was submitted with Enter
	exitInput          bool            // make go-prompt's Input return without submitting the line
	isContinuationLine bool            // the line continues a statement
	statementDiscarded bool            // Ctrl-C discarded a multi-line statement
	suspendRequested   bool            // Ctrl-Z was pressed
	acceptedLine       string          // the line after a single suggestion is accepted
	suffix             string          // text to insert after the accepted suggestion
	recalledLine       string          // the expansion of !! or !N, which prefills the next line
	search             *search         // the active Ctrl-R search, or nil
	editing

	foreground foreground
}

func newEditor(ctx context.Context, s *Shell, term *terminal) *editor {
	e := &editor{Shell: s, term: term, display: display{out: s.Out}, foreground: foreground{childHasSignals: s.Busy}}
	e.completer = newCompleter(ctx, term.restoreOnPanic(s.completeWords), func() {
		e.suggestionsChanged.Store(true)
		term.wake()
	})

	options := []prompt.Option{
		prompt.OptionParser(term),
		prompt.OptionWriter(&writer{term: term, draw: e.draw, nextKey: e.nextKey}),
		prompt.OptionBreakLineCallback(e.endLine),
		prompt.OptionAddKeyBind(
			prompt.KeyBind{Key: prompt.ControlM, Fn: func(*prompt.Buffer) { e.lineSubmitted = true }},
			prompt.KeyBind{Key: prompt.F23, Fn: e.interruptInput},
			prompt.KeyBind{Key: prompt.ControlLeft, Fn: moveWordLeft},
			prompt.KeyBind{Key: prompt.ControlRight, Fn: e.moveWordRight},
			prompt.KeyBind{Key: prompt.F21, Fn: e.handleFirstTab},
			prompt.KeyBind{Key: prompt.Tab, Fn: e.selectNext},
			prompt.KeyBind{Key: prompt.F24, Fn: e.finishCompletion},
			prompt.KeyBind{Key: prompt.ControlC, Fn: e.discardStatement},
			prompt.KeyBind{Key: prompt.ControlZ, Fn: func(*prompt.Buffer) { e.suspendRequested, e.exitInput = true, true }},
			prompt.KeyBind{Key: prompt.F20, Fn: e.cutPathComponent},
			prompt.KeyBind{Key: prompt.ControlY, Fn: func(b *prompt.Buffer) { b.InsertText(e.killBuffer, false, true) }},
			prompt.KeyBind{Key: prompt.ControlT, Fn: transpose},
			prompt.KeyBind{Key: prompt.ControlUnderscore, Fn: func(b *prompt.Buffer) { e.changes.undo(b) }},
			prompt.KeyBind{Key: prompt.ControlL, Fn: func(*prompt.Buffer) { e.display.clear() }},
			prompt.KeyBind{Key: prompt.Home, Fn: e.moveToLineStart},
			prompt.KeyBind{Key: prompt.End, Fn: e.moveToLineEnd},
			prompt.KeyBind{Key: prompt.Escape, Fn: e.closeMenu},
		),
		prompt.OptionAddASCIICodeBind(e.editingKeys()...),
		prompt.OptionAddASCIICodeBind(e.menuKeys()...),
		prompt.OptionAddKeyBind(e.hintKeys()...),
		prompt.OptionAddKeyBind(e.searchKeys()...),
		prompt.OptionSetExitCheckerOnInput(func(string, bool) bool { return e.exitInput }),
	}

	e.prompt = prompt.New(func(string) {}, e.beforeDraw, options...)
	return e
}

// read lets the user edit a line. more is false at EOF or when the shell must exit.
func (e *editor) read(ctx context.Context, continuing bool) (line string, more bool) {
	e.input = lineState{}
	e.isContinuationLine = continuing
	e.statementDiscarded = false
	e.search = nil
	e.editing = editing{killBuffer: e.killBuffer}
	_ = prompt.OptionHistory(nil)(e.prompt) // go-prompt's own history is unused, and would grow without limit

	if e.recalledLine != "" {
		e.replacementLine, e.recalledLine = toEditor(e.recalledLine), ""
		e.term.inject(replaceLineKey)
	}

	defer e.background.setInterrupt(nil)
	for {
		e.background.setInterrupt(e.scheduleRepaint)
		e.lineSubmitted, e.exitInput = false, false
		e.updatePrompt()
		e.display.columns, e.display.rows = e.term.windowSize()
		e.hint, e.menuRows = hint{}, nil

		line := e.prompt.Input()
		switch {
		case e.exitStatus() != 0:
			return "", false
		case e.lineSubmitted:
			return strings.TrimSuffix(fromEditor(line), "\n"), true // drop the trailing newline of pasted text
		case e.statementDiscarded:
			return "", true
		case !e.exitInput: // Ctrl-D
			return "", false
		case e.suspendRequested:
			e.suspendRequested = false
			e.term.restore()
			Stop()
			e.makeRaw()
		case e.wantsEditor:
			e.wantsEditor = false
			e.term.restore()
			e.editExternally(ctx)
			e.makeRaw()
		}
	}
}

// makeRaw takes the terminal back from a command or another program.
func (e *editor) makeRaw() {
	if err := e.term.makeRaw(); err != nil {
		e.lastStatus = e.fail(err)
	}
}

// updatePrompt recomputes the prompt text and whether to draw it as a warning.
func (e *editor) updatePrompt() {
	e.normalPrompt = ""
	if e.Prompt != nil {
		e.normalPrompt = toEditor(e.Prompt())
	}
	if e.isContinuationLine {
		e.normalPrompt = continuationPrompt
	}
	if e.search == nil {
		e.prefix = e.normalPrompt
	}
	e.warningPrompt = e.Warn != nil && e.Warn()
}

// styled returns the prompt and the input with their colours.
func (e *editor) styled() palette.Text {
	prefix, input := palette.Text{Plain: e.prefix}, palette.Text{Plain: e.input.text()}
	colour := palette.Enabled(os.Getenv)
	if colour && e.FindCommand != nil && e.search == nil && !e.isContinuationLine {
		prefix, input = highlightPrompt(e.prefix), e.highlight(fromEditor(input.Plain)).Map(toEditor)
	}
	if colour && e.warningPrompt {
		prefix = palette.Danger.Text(e.prefix)
	}
	if input.Plain != e.input.text() { // stand-ins for invalid bytes have combined into a character
		input = palette.Text{Plain: e.input.text()}
	}
	return palette.Join(prefix, input)
}

// draw shows the input with the hint and the menu that beforeDraw has prepared.
func (e *editor) draw() {
	f := frame{text: e.styled(), cursor: len(e.prefix) + len(e.input.before), menu: e.menuRows}
	if e.hint.typed == e.input.text() {
		f.hint = e.hint.rest
	}
	e.display.draw(f)
	e.drawn = e.input
}

// endLine is called when a line is submitted, cancelled or interrupted.
func (e *editor) endLine(doc *prompt.Document) {
	e.input = stateOf(doc)
	e.display.columns, e.display.rows = e.term.windowSize()
	switch {
	case e.exitInput && !e.suspendRequested:
		e.display.erase()
	case doc.LastKeyStroke() == prompt.ControlC: // without a mark, a cancelled line would look like one that ran
		e.display.finish(palette.Join(e.styled(), palette.Text{Plain: "^C"}))
	default:
		e.display.finish(e.styled())
	}

	if e.exitInput || doc.LastKeyStroke() != prompt.ControlC { // Input continues after Ctrl-C
		close(e.term.ended)
	}
}

// interruptInput makes go-prompt's Input return, which erases the line. The text is kept for the next call.
func (e *editor) interruptInput(*prompt.Buffer) { e.exitInput = true }

// beforeDraw prepares the hint and the menu after each key. It is go-prompt's completion callback, but returns no
// suggestions because the editor draws the menu.
func (e *editor) beforeDraw(doc prompt.Document) []prompt.Suggest {
	e.setDocument(&doc)
	e.menuRows = nil

	switch {
	case doc.Text == "" && doc.LastKeyStroke() == 0:
		return nil // go-prompt passes an empty document to reset its list
	case e.justSelected: // a menu entry was just written into the line; keep the existing menu
		e.justSelected, e.hint = false, hint{}
	default:
		e.trackChange(doc)
		e.updateHint(doc)
		e.menu = nil
		if e.search != nil {
			e.search.update(fromEditor(doc.Text))
		} else {
			e.changes.record(e.input, e.typedText)
		}
	}

	e.updateMenu()
	return nil
}

func (e *editor) setDocument(doc *prompt.Document) { e.doc, e.input = *doc, stateOf(doc) }

func (e *editor) hasSelection() bool { return e.menu != nil && e.menu.selected != noSelection }

// updateMenu prepares the rows below the input. A menu with a selection keeps its entries.
func (e *editor) updateMenu() {
	e.menuRows = nil
	if e.search != nil {
		columns, rows := e.menuArea(e.doc.Text)
		e.menuRows = e.search.draw(columns, rows, e.compactMenuRows())
		return
	}

	if !e.hasSelection() {
		e.menu = e.suggest(e.doc)
	}
	if e.menu != nil {
		// Use the typed text, so that a long selected entry does not change the columns.
		e.menu.arrange(e.menuArea(strings.TrimSuffix(e.input.before, e.menu.line()) + e.menu.typed + e.input.after))
		e.menuRows = e.drawMenu(e.doc)
	}
}

// suggest returns the menu for a line, or nil if it has none.
func (e *editor) suggest(doc prompt.Document) *menu {
	if e.continuesStatement(doc.TextBeforeCursor()) {
		return nil
	}
	line, list := lastLine(doc.TextBeforeCursor()), e.completer.suggest(doc)
	m := newMenu(line, list, e.completer.sourceSuggestions)
	if m == nil || e.menuClosed || wordAfterCursor(&doc) != "" {
		return nil
	}
	return m
}

// menuArea returns the space for menu entries below line. It excludes the footer, and the last column because
// terminals differ in how they wrap there.
func (e *editor) menuArea(line string) (columns, rows int) {
	return e.display.columns - 1, e.display.rows - len(splitRows(e.prefix+line, e.display.columns)) - 1
}

// compactMenuRows returns the height limit of a menu that changes with every key. The limit keeps typing from
// scrolling the last command's output away.
func (e *editor) compactMenuRows() int { return max(minMenuRows, e.display.rows/2) }

// drawMenu returns the rows of the menu, aligned with the word being completed.
func (e *editor) drawMenu(doc prompt.Document) []string {
	typed := e.menu.typed
	columns, rows := e.menuArea(doc.Text)
	if !e.menuExpanded {
		rows = min(rows, e.compactMenuRows())
	}
	beforeWord := strings.TrimSuffix(doc.TextBeforeCursor(), e.menu.line()) + typed[:strings.LastIndexByte(typed, ' ')+1]
	wordColumn := displayWidth(lastLine(e.prefix+beforeWord)) % e.display.columns
	return e.menu.draw(columns, rows, wordColumn-1, e.FindCommand != nil && palette.Enabled(os.Getenv))
}

// discardStatement handles Ctrl-C. It resets the editing state and, in a multi-line statement, also discards
// the earlier lines.
func (e *editor) discardStatement(*prompt.Buffer) {
	e.editing = editing{killBuffer: e.killBuffer}
	e.completer.reset()
	if e.isContinuationLine {
		e.statementDiscarded, e.exitInput = true, true
	}
}
