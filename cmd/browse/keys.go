package browse

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/line/argument"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/input"
	"github.com/zooctl/zooctl/ops"
)

// binding maps keys to an action in the tree.
type binding struct {
	keys  []string
	shown string // the keys in the bottom line
	short string // the action in the bottom line; empty hides the binding there
	long  string // the action on the help page
	do    func(*page)
}

// bindings are in the order in which a narrow window drops them, last first.
// Not advice: the help page.
func bindings() []binding {
	return []binding{
		{[]string{"q", "ctrl+c"}, "q", "quit", "leave", (*page).quit},
		{[]string{"?"}, "?", "help", "explain the keys", func(p *page) { p.mode, p.scroll = help, 0 }},
		{[]string{"right", "l"}, "→←", "open", "→ shows the children of the znode", (*page).expand},
		{[]string{"left", "h"}, "", "", "← hides them, or goes to the parent", (*page).collapse},
		{[]string{"enter", "v"}, "⏎", "value", "show the whole name and value", func(p *page) { p.mode, p.scroll = wholeValue, 0 }},
		{[]string{"/"}, "/", "find", "search the whole tree for names", (*page).askSearch},
		{[]string{"a", "insert"}, "a", "add", "create a znode below this one, as 'zooctl create -p' does", (*page).add},
		{[]string{"e"}, "e", "edit", "edit the value, as 'zooctl edit' does", (*page).edit},
		{[]string{"c"}, "c", "copy", "copy the znode and all below it, as 'zooctl cp' does", (*page).copy},
		{[]string{"d", "delete"}, "d", "delete", "delete the znode and all below it, as 'zooctl rm -r' does", func(p *page) { p.run("rm", "-r", p.selected) }},
		{[]string{"u"}, "u", "undo", "take back the last saved command, as 'zooctl undo' does", (*page).undo},
		{[]string{"y"}, "y", "clipboard", "copy the value to the clipboard, if the terminal permits it", (*page).yank},
		{[]string{"Y"}, "Y", "", "copy the path to the clipboard", func(p *page) { p.copyToClipboard(p.selected, "the path") }},
		{[]string{"up", "k"}, "↑", "", "go up", func(p *page) { p.move(-1) }},
		{[]string{"down", "j"}, "↓", "", "go down", func(p *page) { p.move(1) }},
		{[]string{"pgup", "ctrl+b"}, "PgUp", "", "go up a page", func(p *page) { p.move(-p.height) }},
		{[]string{"pgdown", "ctrl+f"}, "PgDn", "", "go down a page", func(p *page) { p.move(p.height) }},
		{[]string{"home", "g"}, "Home", "", "go to the root", func(p *page) { p.choose(0) }},
		{[]string{"end", "G"}, "End", "", "go to the last znode", func(p *page) { p.choose(p.root.below()) }},
		{[]string{"n"}, "n", "", "go to the next match of the search", func(p *page) { p.selectNextMatch(1) }},
		{[]string{"N"}, "N", "", "go to the match before", func(p *page) { p.selectNextMatch(-1) }},
		{[]string{"esc"}, "Esc", "", "end the search", (*page).endSearch},
	}
}

// Key handles a key.
func (p *page) Key(key string) {
	p.messages, p.added = nil, ""
	switch {
	case p.prompt != nil:
		p.typeInto(key)
	case p.mode != tree:
		p.scrollBy(key)
	default:
		for _, b := range bindings() {
			if slices.Contains(b.keys, key) {
				b.do(p)
			}
		}
	}
	p.refresh()
}

// Paste takes text for the line that is typed.
func (p *page) Paste(text string) {
	if p.prompt != nil {
		p.prompt.typed += strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text) // terminals send a line break as Enter
	}
}

// scrollBy handles a key while text fills the window.
func (p *page) scrollBy(key string) {
	switch key {
	case "up", "k":
		p.scroll--
	case "down", "j":
		p.scroll++
	case "pgup", "ctrl+b":
		p.scroll -= p.height
	case "pgdown", "ctrl+f", "space":
		p.scroll += p.height
	case "home", "g":
		p.scroll = 0
	case "end", "G":
		p.scroll = 1 << 30 // drawing clamps it to the last line
	case "ctrl+c":
		p.quit()
	case "y":
		p.yank()
	default:
		p.mode, p.scroll = tree, 0
	}
	p.scroll = max(p.scroll, 0)
}

func (p *page) quit() {
	if p.running != "" && !p.warned {
		p.warned = true
		p.addMessage("q again stops what is under way")
		return
	}
	p.window.Close()
}

// copy asks for the destination, in any form that cp accepts. A relative name is a sibling.
func (p *page) copy() {
	from := p.selected
	p.prompt = &prompt{question: "Copy " + from + " to: ", typed: from, done: func(to string) {
		if to != "" && to != from {
			p.runIn(ops.Parent(from), "cp", "--", from, to)
		}
	}}
}

// add asks for the name and the value of a new znode.
func (p *page) add() {
	parent := p.selected
	p.prompt = &prompt{question: "Name of the new znode below " + parent + ": ", done: func(name string) {
		if name == "" {
			return
		}
		p.prompt = &prompt{question: "Value of " + name + ": ", mayBeEmpty: true, done: func(value string) {
			if value == "-" {
				p.addMessage(`"-" stands for stdin: create the znode without a value, then edit it`)
				return
			}
			p.runIn(parent, "create", "-p", "--", name, value)
			p.added = argument.Absolute(parent, name)
			if above := p.root.find(ops.Parent(parent)); above != nil && p.root.find(parent) == nil {
				p.follow(above.expand(parent))
			}
		}}
	}}
}

// undo asks first, because the last command may be that of another terminal.
func (p *page) undo() {
	last, err := p.app.Journal().Last(p.app.Line.Target.String())
	if err != nil {
		p.addMessage(err.Error())
		return
	}
	p.prompt = &prompt{question: fmt.Sprintf("Take back '%s'? [y/N] ", last.Command), done: func(answer string) {
		if strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes") {
			p.run("undo", strconv.Itoa(last.ID))
		}
	}}
}

// maxClipboardBytes is the maximum number of bytes for the clipboard: terminals drop longer texts.
const maxClipboardBytes = 70_000

func (p *page) yank() {
	switch {
	case p.value.path != p.selected || p.value.err != nil:
		p.addMessage("the value is not read")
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

// edit gives the terminal to an editor, if the context permits a change.
func (p *page) edit() {
	if p.state.ReadOnly || p.running != "" {
		p.run("edit", p.selected) // prints the refusal
		return
	}
	path := p.selected
	p.window.Lend(func(ctx context.Context) {
		app := p.terminal
		if app.Run(ctx, []string{"edit", path}) != 0 {
			fmt.Fprint(app.Err, "Press Enter to go back to the tree. ")
			_, _ = input.Line(ctx, app.In) // any end of the line will do
		}
	}, func() { p.read() })
}
