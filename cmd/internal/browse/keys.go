package browse

import (
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/render"
)

// binding maps keys to an action.
type binding struct {
	keys      []string
	keyLabel  string // how the keys are written in the footer and on the help page
	shortHelp string // the description in the footer; if empty, the footer omits the binding
	longHelp  string // the description on the help page
	action    func(*page)
}

// treeBindings returns the tree view's key bindings, most important first, because the footer of a narrow
// window omits the last ones.
//
// Not advice: the commands quoted here only explain the keys on the help page.
func treeBindings() []binding {
	return []binding{
		{[]string{"q", "ctrl+c"}, "q", "quit", "quit the browser", (*page).quit},
		{[]string{"?"}, "?", "help", "show this help", (*page).showHelp},
		{[]string{"right", "l"}, "→←", "open", "expand the znode (→); collapse it or go to its parent (←)", (*page).expand},
		{[]string{"enter"}, "⏎", "value", "show the full name and value (also v); expand a parent without a value", (*page).openSelected},
		{[]string{"/"}, "/", "find", "search the whole tree for names", (*page).promptSearch},
		{[]string{"n"}, "n N", "", "go to the next or previous match", func(p *page) { p.selectNextMatch(1) }},
		{[]string{"f"}, "f", "filter", "filter the list of children as you type", (*page).promptFilter},
		{[]string{"esc"}, "Esc", "", "clear the search and the filters", func(p *page) { p.endSearch(); p.root.clearFilters() }},
		{[]string{"a", "insert"}, "a", "add", "create a znode below this one, as 'zooctl create -p' does", (*page).promptCreate},
		{[]string{"e"}, "e", "edit", "edit the value, as 'zooctl edit' does", (*page).edit},
		{[]string{"d", "delete"}, "d", "delete", "delete the znode and its subtree, as 'zooctl rm -r' does", (*page).deleteSelected},
		{[]string{"c"}, "c", "copy", "copy the znode and its subtree, as 'zooctl cp' does", (*page).promptCopy},
		{[]string{"u"}, "u", "undo", "undo the last change, as 'zooctl undo' does", (*page).undo},
		{nil, "Tab y", "", "confirm a change when zooctl suspects accidental typing", nil},
		{[]string{"y"}, "y", "clipboard", "copy the value to the clipboard, if the terminal permits it", (*page).copyValueToClipboard},
		{[]string{"Y"}, "Y", "", "copy the path to the clipboard", func(p *page) { p.copyToClipboard(p.selected, "the path") }},
		{[]string{"up", "k"}, "↑↓", "", "move the selection (also j, k, PgUp, PgDn, Ctrl-U, Ctrl-D, Home, End)", func(p *page) { p.moveSelection(-1) }},
		{keys: []string{"down", "j"}, action: func(p *page) { p.moveSelection(1) }},
		{keys: []string{"left", "h"}, action: (*page).collapse},
		{keys: []string{"pgup", "ctrl+b"}, action: func(p *page) { p.moveSelection(-p.height) }},
		{keys: []string{"pgdown", "ctrl+f"}, action: func(p *page) { p.moveSelection(p.height) }},
		{keys: []string{"ctrl+u"}, action: func(p *page) { p.moveSelection(-p.height / 2) }},
		{keys: []string{"ctrl+d"}, action: func(p *page) { p.moveSelection(p.height / 2) }},
		{keys: []string{"home", "g"}, action: func(p *page) { p.selectRow(0) }},
		{keys: []string{"end", "G"}, action: func(p *page) { p.selectRow(p.root.rowsBelow()) }},
		{keys: []string{"v"}, action: (*page).showValue},
		{keys: []string{"N"}, action: func(p *page) { p.selectNextMatch(-1) }},
	}
}

// bindings returns the key bindings of the active view, the pager or the tree.
func (p *page) bindings() []binding {
	if p.pager != nil {
		return pagerBindings()
	}
	return treeBindings()
}

// Key passes a key press to the open question or prompt, or else runs the key's binding. Any key clears the
// messages.
func (p *page) Key(key string) {
	p.messages = nil
	p.commandFailed = false
	p.pendingSelection = ""
	p.keyCount++
	word := p.typedWord
	p.typedWord = ""

	switch {
	case p.question != nil:
		p.handleQuestionKey(key)
	case p.prompt != nil:
		p.handlePromptKey(key)
	default:
		if p.pager == nil {
			p.keyInWord = continuesWord(word, key)
			if typedCharacter(key) != "" {
				p.typedWord = word + typedCharacter(key)
			}
		}
		for _, b := range p.bindings() {
			if slices.Contains(b.keys, key) {
				b.action(p)
			}
		}
	}

	p.refresh()
}

func (p *page) quit() {
	if p.runningCommand != "" && !p.quitWarningShown {
		p.quitWarningShown = true
		p.addMessage("a command is still running; press q again to cancel it and quit")
		return
	}
	p.window.Close()
}

// maxClipboardBytes is the maximum number of bytes for the clipboard: terminals drop longer texts.
const maxClipboardBytes = 70_000

func (p *page) copyValueToClipboard() {
	switch {
	case p.value.path != p.selected || p.value.err != nil:
		p.addMessage("cannot copy the value: it has not been loaded")
	case len(p.value.data) > maxClipboardBytes:
		p.addMessage("the value is too long for the clipboard: " + render.Size(len(p.value.data)).Text(true))
	default:
		p.copyToClipboard(string(p.value.data), "the value")
	}
}

func (p *page) copyToClipboard(text, what string) {
	p.window.Copy(text)
	p.addMessage(fmt.Sprintf("%s of %s is on the clipboard", what, p.selected))
}
