package browse

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/ops"
)

// remove leaves the question to rm, which knows how many znodes there are, unless --yes has answered that.
func (p *page) remove() {
	path := p.selected
	p.confirmIf(p.inWord && p.app.Yes, "Delete "+path+" and all below it?", func() { p.run("rm", "-r", path) })
}

// isSlip reports whether a command and the lines that were typed at its prompts may have been words.
func (p *page) isSlip(lines ...string) bool {
	isMeant := func(line string) bool { return !mayBeWords(line) }
	return p.inWord || (!p.app.Yes && !slices.ContainsFunc(lines, isMeant))
}

// copy asks for the destination, in any form that cp accepts. A relative name is a sibling.
func (p *page) copy() {
	from := p.selected
	p.prompt = &prompt{question: "Copy " + from + " to: ", typed: from, done: func(to string) {
		if to != "" && to != from {
			added, extends := strings.CutPrefix(to, from) // a word erases nothing
			p.confirmIf(p.inWord || (extends && p.isSlip(added)), "Copy "+from+" to "+to+"?", func() { p.runIn(ops.Parent(from), "cp", "--", from, to) })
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
		p.prompt = &prompt{question: "Value of " + name + ": ", done: func(value string) {
			if value == "-" {
				p.addMessage(`"-" stands for stdin: create the znode without a value, then edit it`)
				return
			}
			p.confirmIf(p.isSlip(name, value), "Create "+argument.Absolute(parent, name)+"?", func() { p.create(parent, name, value) })
		}}
	}}
}

// create makes a znode, and opens its parent so that it comes into view.
func (p *page) create(parent, name, value string) {
	p.runIn(parent, "create", "-p", "--", name, value)
	p.added = argument.Absolute(parent, name)
	if d := p.root.find(parent); d != nil {
		d.narrow("")
	} else if _, shown := p.root.row(parent); shown {
		p.follow(p.root.find(ops.Parent(parent)).expand(parent))
	}
}

// undo names the last command in its question, because it may be that of another terminal.
func (p *page) undo() {
	last, err := p.app.Journal().Last(p.app.Line.Target.String())
	if err != nil {
		p.addMessage(err.Error())
		return
	}
	p.confirm(fmt.Sprintf("Take back '%s'?", last.Command), p.inWord, func() { p.run("undo", strconv.Itoa(last.ID)) })
}

// edit gives the terminal to an editor, if the context permits a change. Within a word it asks first, or the rest
// would be typed into the editor.
func (p *page) edit() {
	path := p.selected
	if p.state.ReadOnly || p.running != "" {
		p.run("edit", path) // prints the refusal
		return
	}
	p.confirmIf(p.inWord, "Open "+path+" in the editor?", func() {
		p.window.Lend(func(ctx context.Context) {
			app := p.terminal
			if app.Run(ctx, []string{"edit", path}) != 0 {
				fmt.Fprint(app.Err, "Press Enter to go back to the tree. ")
				_, _ = input.Line(ctx, app.In) // any end of the line will do
			}
		}, func() {
			p.word = ""
			p.read()
		})
	})
}
