//go:build linux || darwin || windows

package shell

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// minRows is the minimum height of a window for the editor. In a smaller one, the library shows only an error.
const minRows = 6

// maxSuggestions is the number of visible suggestions.
const maxSuggestions = 8

// editor is the state of one call of Interactive. It runs the library's editor for each line, because the
// library's own loop exits the program on a signal. It creates only one, because each opens a file and never
// closes it.
type editor struct {
	*Shell
	term         *terminal
	completer    *completer
	prompt       *prompt.Prompt
	writer       *writer
	prefix       string // the prompt
	normalPrompt string // the prompt while there is no search
	dangerous    bool   // the prompt warns

	// Only the library's loop and its callbacks use the fields below.
	text         string // of the typed line
	entered      bool   // Enter has ended the line
	leaving      bool   // the library's editor returns without a line
	continuation bool   // the line continues a statement
	dropped      bool   // Ctrl-C has dropped the statement
	stopping     bool   // Ctrl-Z was pressed
	accepted     string // the line after a single suggestion is accepted
	follow       string // text to insert after it
	tabbed       string // the line at a Tab that came before the suggestions
	recalledLine string // what !! has named; the next line begins with it
	size         prompt.WinSize
	search       *search                  // the search of Ctrl-R, or nil
	menuStyles   map[string]palette.Style // of the suggestions, by their text in the menu
	editing

	foreground foreground
}

func newEditor(ctx context.Context, s *Shell, term *terminal) *editor {
	e := &editor{Shell: s, term: term, foreground: foreground{childHasSignals: s.Busy}}
	e.completer = newCompleter(ctx, term.restoreOnPanic(s.completeAny), func() { term.inject(wakeKey) })
	e.writer = &writer{ConsoleWriter: prompt.NewStdoutWriter(), term: term, prefix: func() string { return e.prefix }, highlight: e.styled}
	options := []prompt.Option{
		prompt.OptionParser(term),
		prompt.OptionWriter(e.writer),
		prompt.OptionLivePrefix(func() (string, bool) { return e.prefix, true }),
		prompt.OptionPrefixTextColor(ofPrompt),
		prompt.OptionInputTextColor(ofLine),
		prompt.OptionAddKeyBind(
			prompt.KeyBind{Key: prompt.ControlM, Fn: func(*prompt.Buffer) { e.entered = true }},
			prompt.KeyBind{Key: prompt.F23, Fn: e.leaveLine},
			prompt.KeyBind{Key: prompt.ControlLeft, Fn: moveWordLeft},
			prompt.KeyBind{Key: prompt.ControlRight, Fn: e.moveWordRight},
			prompt.KeyBind{Key: prompt.F21, Fn: e.firstTab},
			prompt.KeyBind{Key: prompt.Tab, Fn: e.tab},
			prompt.KeyBind{Key: prompt.F24, Fn: e.accept},
			prompt.KeyBind{Key: prompt.ControlC, Fn: e.dropStatement},
			prompt.KeyBind{Key: prompt.ControlZ, Fn: func(*prompt.Buffer) { e.stopping, e.leaving = true, true }},
			prompt.KeyBind{Key: prompt.F20, Fn: e.cutName},
			prompt.KeyBind{Key: prompt.ControlY, Fn: func(b *prompt.Buffer) { b.InsertText(e.cut, false, true) }},
			prompt.KeyBind{Key: prompt.ControlT, Fn: transpose},
			prompt.KeyBind{Key: prompt.ControlUnderscore, Fn: func(b *prompt.Buffer) { e.changes.undo(b) }},
			prompt.KeyBind{Key: prompt.Escape, Fn: e.closeMenu},
		),
		prompt.OptionAddASCIICodeBind(e.editingKeys()...),
		prompt.OptionAddKeyBind(e.hintKeys()...),
		prompt.OptionAddKeyBind(e.searchKeys()...),
		prompt.OptionSetExitCheckerOnInput(func(text string, _ bool) bool {
			e.text = text
			return e.leaving
		}),
	}
	options = append(options, menuStyle()...)
	e.prompt = prompt.New(func(string) {}, e.suggest, options...)
	return e
}

// read lets the user edit a line. It returns none at the end of the input, and when the shell is to end.
func (e *editor) read(ctx context.Context, continuing bool) (line string, more bool) {
	e.text = ""
	e.continuation = continuing
	e.dropped = false
	e.search = nil
	e.editing = editing{cut: e.cut}
	e.offerHistory("")
	if e.recalledLine != "" {
		e.edited, e.recalledLine = toEditor(e.recalledLine), ""
		e.term.inject(editedKey)
	}
	defer e.beside.setInterrupt(nil)
	for {
		e.beside.setInterrupt(func() { e.term.inject(leaveKey) })
		e.entered, e.leaving = false, false
		e.renewPrompt()
		e.size = *e.term.GetWinSize()
		e.fitMenu(e.text)
		e.writer.hint, e.writer.columns, e.writer.atEnd = "", int(e.size.Col), false
		line := e.prompt.Input()
		e.writer.resume()
		switch {
		case e.exitStatus() != 0:
			return "", false
		case e.entered:
			return strings.TrimSuffix(fromEditor(line), "\n"), true // Enter stands for a pasted final line break
		case e.dropped:
			fmt.Fprint(e.Out, "\x1b[1A\r\x1b[J") // removes the empty line that the library has drawn
			return "", true
		case !e.leaving: // Ctrl-D
			return "", false
		case e.stopping:
			e.stopping = false
			Stop()
		case e.wantsEditor:
			e.wantsEditor = false
			e.editExternally(ctx)
		}
	}
}

// renewPrompt updates the prompt.
func (e *editor) renewPrompt() {
	e.normalPrompt = ""
	if e.Prompt != nil {
		e.normalPrompt = e.Prompt()
	}
	if e.continuation {
		e.normalPrompt = morePrompt
	}
	if e.search == nil {
		e.prefix = e.normalPrompt
	}
	e.dangerous = e.Warn != nil && e.Warn()
}

// styled returns the prompt, the typed line or a suggestion with its colours.
func (e *editor) styled(of prompt.Color, text string) palette.Text {
	switch {
	case !palette.Wanted(os.Getenv):
	case of == ofPrompt && e.dangerous:
		return palette.Danger.Text(text)
	case e.FindCommand == nil || e.search != nil || e.continuation:
	case of == ofPrompt:
		return highlightPrompt(text)
	case of == ofSuggestion:
		return e.menuStyles[strings.Trim(text, " ")].Text(text)
	default:
		return e.highlight(fromEditor(text)).Map(toEditor)
	}
	return palette.Text{Plain: text}
}

// leaveLine erases the line and returns from the library's editor, which keeps the text. This is necessary if
// the size of the window has changed, which the library reads only at its start, or if something must be shown
// above the line. Terminals wrap the line anew after a resize.
func (e *editor) leaveLine(b *prompt.Buffer) {
	e.leaving = true
	columns := int(e.term.GetWinSize().Col)
	_, cell := fillGaps(e.prefix+b.Document().TextBeforeCursor(), 0, columns)
	e.writer.eraseLine(cell / columns)
}

// suggest is the library's completer.
func (e *editor) suggest(doc prompt.Document) []prompt.Suggest {
	e.writer.beforeCursor, e.writer.atEnd = doc.TextBeforeCursor(), doc.TextAfterCursor() == ""
	if doc.Text == "" && doc.LastKeyStroke() == 0 {
		return nil // with an empty line, the library resets its list
	}
	e.trackChange(doc)
	e.updateHint(doc)
	e.menuOpen = false
	if e.search != nil {
		e.prefix = e.search.prompt(doc.Text, e.size)
		e.fitMenu(doc.Text)
		return nil
	}
	e.changes.record(doc)
	if e.continuation { // the text is part of a value
		e.fitMenu(doc.Text)
		return nil
	}
	list := e.completer.suggest(doc)
	if line := doc.TextBeforeCursor(); e.tabbed != "" && !e.completer.isAsked(e.tabbed) {
		if e.tabbed == line && list != nil {
			e.term.inject(tabKey)
		}
		e.tabbed = ""
		e.term.releaseDelayed()
	}
	n := e.fitMenu(doc.Text)
	if n == 0 || e.menuClosed || restOfName(&doc) != "" || hasGaps(e.prefix+doc.Text, int(e.size.Col)) {
		return nil
	}
	const margins = 3 // a blank on each side, and the library's scrollbar
	list, separators := shorten(list, doc.TextBeforeCursor(), int(e.size.Col)-width(e.prefix)-margins)
	e.set(prompt.OptionCompletionWordSeparator(separators))
	e.menuOpen, e.menuStyles = len(list) > 0, stylesByText(list, e.completer.sourceSuggestions)
	if len(list) > 0 && e.completer.sourceSuggestions[0].Total > n {
		list = slices.Clone(list)
		count := fmt.Sprintf("%d of %s", min(n, len(list)), groupDigits(e.completer.sourceSuggestions[0].Total))
		list[0].Description = strings.TrimPrefix(list[0].Description+", "+count, ", ")
	}
	return list
}

// stylesByText returns the colours of a menu, whose rows were made from sources. The library draws a row without
// saying which it is.
func stylesByText(rows []prompt.Suggest, sources []Suggestion) map[string]palette.Style {
	styles := make(map[string]palette.Style)
	for i, row := range rows {
		switch {
		case sources[i].Parent:
			styles[row.Text] = palette.Parent
		case sources[i].Ephemeral:
			styles[row.Text] = palette.Ephemeral
		}
	}
	return styles
}

// groupDigits formats a number with its digits in groups of three.
func groupDigits(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// fitMenu limits the number of suggestions to the rows below the line: with too few rows, the library would clear
// the screen. It uses the size of the window at the start, like the library: if the list became shorter while
// a suggestion is selected, the library would panic.
func (e *editor) fitMenu(line string) int {
	used := (width(e.prefix)+width(line))/int(e.size.Col) + 2
	n := max(0, min(maxSuggestions, int(e.size.Row)-used))
	e.set(prompt.OptionMaxSuggestion(uint16(n)))
	return n
}

// set changes an option of the library's editor.
func (e *editor) set(option prompt.Option) {
	_ = option(e.prompt) // cannot fail
}

// width returns the number of columns of a text.
func width(text string) int {
	b := prompt.NewBuffer()
	b.InsertText(text, false, true)
	return b.DisplayCursorPosition()
}

// firstTab types the common beginning of all suggestions. If there is nothing to type, it passes Tab to the
// library, which selects a suggestion. If the suggestions are not there yet, it waits for a short time.
func (e *editor) firstTab(b *prompt.Buffer) {
	defer e.term.release(false)
	e.menuClosed = false
	if e.continuation && e.search == nil { // the text is part of a value
		b.InsertText(toEditor("\t"), false, true)
		return
	}
	if rest := restOfName(b.Document()); rest != "" {
		b.CursorRight(utf8.RuneCountInString(rest))
		e.term.inject(tabKey)
		return
	}
	line := b.Document().TextBeforeCursor()
	if e.search == nil && e.completer.isAsked(line) {
		e.tabbed = line
		e.term.delayKeys()
		return
	}
	if rest := e.completer.commonPart(line); rest != "" && e.search == nil {
		b.InsertText(rest, false, true)
		return
	}
	e.term.inject("\t")
}

// tab accepts a single suggestion at once. The library would only select it, and accept it at the next key.
func (e *editor) tab(b *prompt.Buffer) {
	defer e.term.release(false)
	line := b.Document().TextBeforeCursor()
	if e.completer.shownFor != line || len(e.completer.shown) != 1 {
		return
	}
	text := e.completer.shown[0].Text
	e.accepted = line[:strings.LastIndexByte(line, ' ')+1] + text
	switch s := e.completer.sourceSuggestions[0]; {
	case strings.HasSuffix(strings.TrimRight(text, `'"`), "/"):
		e.follow = ""
	case s.Parent:
		e.follow = "/"
		e.term.swallowSlash()
	case s.Open:
		e.follow = ""
	default:
		e.follow = " "
	}
	e.term.inject(acceptKey)
}

// dropStatement makes Ctrl-C drop the previous lines of the statement too.
func (e *editor) dropStatement(*prompt.Buffer) {
	e.editing, e.writer.hint = editing{cut: e.cut}, ""
	e.offerHistory("")
	if e.continuation {
		e.dropped, e.leaving = true, true
	}
}

// accept ends the completed word, unless it may continue.
func (e *editor) accept(b *prompt.Buffer) {
	line := b.Document().TextBeforeCursor()
	if line == e.accepted && line != "" && b.Document().TextAfterCursor() == "" {
		if raw, form := beforeSlash(line); e.follow == "/" && form != raw {
			b.DeleteBeforeCursor(utf8.RuneCountInString(raw))
			b.InsertText(form, false, true)
		}
		b.InsertText(e.follow, false, true)
	}
	if strings.HasSuffix(line, "/") && strings.HasPrefix(b.Document().TextAfterCursor(), "/") {
		b.Delete(1)
	}
	e.accepted = ""
}
