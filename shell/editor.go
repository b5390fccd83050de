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

// minRows is the minimum window height for the editor. In a smaller window, go-prompt shows only an error.
const minRows = 6

// maxSuggestions is the number of visible suggestions.
const maxSuggestions = 8

// editor holds the state of one call to Interactive. It calls go-prompt's Input once per line, because
// go-prompt's own loop exits the process on a signal. It reuses a single Prompt, because each Prompt leaks an
// open file.
type editor struct {
	*Shell
	term         *terminal
	completer    *completer
	prompt       *prompt.Prompt
	writer       *writer
	prefix       string // the prompt
	normalPrompt string // the prompt while there is no search
	dangerous    bool   // draw the prompt as a warning; see Shell.Warn

	// Only go-prompt's loop and its callbacks use the fields below.
	text         string // the line being edited
	entered      bool   // Enter has ended the line
	leaving      bool   // make go-prompt's Input return without submitting the line
	continuation bool   // the line continues a statement
	dropped      bool   // Ctrl-C has dropped the statement
	stopping     bool   // Ctrl-Z was pressed
	accepted     string // the line after a single suggestion is accepted
	suffix       string // text to insert after the accepted suggestion
	tabbed       string // the line when Tab was pressed, if its suggestions were still pending
	recalledLine string // the expansion of !! or !N, which prefills the next line
	size         prompt.WinSize
	search       *search                  // the active Ctrl-R search, or nil
	menuStyles   map[string]palette.Style // suggestion styles, by menu text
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
		prompt.OptionPrefixTextColor(promptMarker),
		prompt.OptionInputTextColor(lineMarker),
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

// read lets the user edit a line. more is false at EOF or when the shell must exit.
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
	defer e.background.setInterrupt(nil)
	for {
		e.background.setInterrupt(func() { e.term.inject(leaveKey) })
		e.entered, e.leaving = false, false
		e.updatePrompt()
		e.size = *e.term.GetWinSize()
		e.fitMenu(e.text)
		e.writer.hint, e.writer.columns, e.writer.atEnd = "", int(e.size.Col), false
		line := e.prompt.Input()
		e.writer.resume()
		switch {
		case e.exitStatus() != 0:
			return "", false
		case e.entered:
			return strings.TrimSuffix(fromEditor(line), "\n"), true // drop the trailing newline of pasted text
		case e.dropped:
			fmt.Fprint(e.Out, "\x1b[1A\r\x1b[J") // erase the empty line that go-prompt drew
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

// updatePrompt updates the prompt.
func (e *editor) updatePrompt() {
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
func (e *editor) styled(marker prompt.Color, text string) palette.Text {
	switch {
	case !palette.Enabled(os.Getenv):
	case marker == promptMarker && e.dangerous:
		return palette.Danger.Text(text)
	case e.FindCommand == nil || e.search != nil || e.continuation:
	case marker == promptMarker:
		return highlightPrompt(text)
	case marker == suggestionMarker:
		return e.menuStyles[strings.Trim(text, " ")].Text(text)
	default:
		return e.highlight(fromEditor(text)).Map(toEditor)
	}
	return palette.Text{Plain: text}
}

// leaveLine erases the line and makes go-prompt's Input return; the text is kept for the next call. This is
// needed to print above the line, and after a resize, because go-prompt reads the window size only when Input
// starts. The erase uses the new width, since terminals rewrap the line on resize.
func (e *editor) leaveLine(b *prompt.Buffer) {
	e.leaving = true
	columns := int(e.term.GetWinSize().Col)
	_, cell := fillGaps(e.prefix+b.Document().TextBeforeCursor(), 0, columns)
	e.writer.eraseLine(cell / columns)
}

// suggest is go-prompt's completion callback.
func (e *editor) suggest(doc prompt.Document) []prompt.Suggest {
	e.writer.beforeCursor, e.writer.atEnd = doc.TextBeforeCursor(), doc.TextAfterCursor() == ""
	if doc.Text == "" && doc.LastKeyStroke() == 0 {
		return nil // go-prompt passes an empty document to reset its list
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
	if line := doc.TextBeforeCursor(); e.tabbed != "" && !e.completer.isPending(e.tabbed) {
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
	const margins = 3 // a space on each side, and go-prompt's scrollbar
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

// stylesByText maps the text of each menu row to its style. rows[i] corresponds to sources[i]. The text is
// the key because go-prompt does not tell the writer which row it is drawing.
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

// fitMenu limits the menu to the rows available below line and returns that limit. A taller menu would make
// go-prompt clear the screen. Like go-prompt, fitMenu uses the window size from when Input started, because
// go-prompt panics if the list shrinks while a suggestion is selected.
func (e *editor) fitMenu(line string) int {
	used := (width(e.prefix)+width(line))/int(e.size.Col) + 2
	n := max(0, min(maxSuggestions, int(e.size.Row)-used))
	e.set(prompt.OptionMaxSuggestion(uint16(n)))
	return n
}

// set changes a go-prompt option.
func (e *editor) set(option prompt.Option) {
	_ = option(e.prompt) // cannot fail
}

// width returns the number of columns of a text.
func width(text string) int {
	b := prompt.NewBuffer()
	b.InsertText(text, false, true)
	return b.DisplayCursorPosition()
}

// firstTab inserts the common prefix of all suggestions. If there is nothing to insert, it passes Tab to
// go-prompt, which selects a suggestion. If the suggestions are still pending, it briefly delays further
// keys.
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
	if e.search == nil && e.completer.isPending(line) {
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

// tab accepts a unique suggestion immediately. go-prompt would only select it and accept it on the next key.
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

// dropStatement makes Ctrl-C drop the previous lines of the statement too.
func (e *editor) dropStatement(*prompt.Buffer) {
	e.editing, e.writer.hint = editing{cut: e.cut}, ""
	e.offerHistory("")
	if e.continuation {
		e.dropped, e.leaving = true, true
	}
}

// accept appends the space or slash, if any, that follows an accepted suggestion.
func (e *editor) accept(b *prompt.Buffer) {
	line := b.Document().TextBeforeCursor()
	if line == e.accepted && line != "" && b.Document().TextAfterCursor() == "" {
		if raw, form := beforeSlash(line); e.suffix == "/" && form != raw {
			b.DeleteBeforeCursor(utf8.RuneCountInString(raw))
			b.InsertText(form, false, true)
		}
		b.InsertText(e.suffix, false, true)
	}
	if strings.HasSuffix(line, "/") && strings.HasPrefix(b.Document().TextAfterCursor(), "/") {
		b.Delete(1)
	}
	e.accepted = ""
}
