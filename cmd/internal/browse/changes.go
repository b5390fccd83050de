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

// deleteSelected deletes the selected subtree by running "rm -r". Normally rm asks for confirmation itself,
// since it knows the znode count. With --yes it does not, so deleteSelected asks if the key press may have
// been accidental.
func (p *page) deleteSelected() {
	path := p.selected
	p.confirmIf(p.keyInWord && p.app.Settings.Yes, "Delete "+path+" and all below it?", func() {
		p.runIn(path, "rm", "-r", path) // the current znode is never a pattern, even if it has vanished
	})
}

// mayBeAccidental reports whether a command key and the lines entered at its prompts may be ordinary text
// that was typed into the browser by mistake. See stray_typing.go.
func (p *page) mayBeAccidental(lines ...string) bool {
	isMeant := func(line string) bool { return !mayBeStrayTyping(line) }
	return p.keyInWord || (!p.app.Settings.Yes && !slices.ContainsFunc(lines, isMeant))
}

// promptCopy asks for a destination, in any form that cp accepts, and copies the selected subtree there. A
// relative destination starts at the selected znode's parent.
func (p *page) promptCopy() {
	from := p.selected
	p.prompt = &prompt{
		question: "Copy " + from + " to: ",
		input:    from,
		onSubmit: func(to string) {
			if to != "" && to != from {
				added, extends := strings.CutPrefix(to, from) // stray typing only appends to the prefilled path
				p.confirmIf(p.keyInWord || (extends && p.mayBeAccidental(added)), "Copy "+from+" to "+to+"?", func() { p.runIn(ops.Parent(from), "cp", "--", from, to) })
			}
		},
	}
}

// promptCreate asks for a name and a value, and creates a child of the selected znode.
func (p *page) promptCreate() {
	parent := p.selected
	p.prompt = &prompt{
		question: "Name of the new znode below " + parent + ": ",
		onSubmit: func(name string) {
			if name == "" {
				return
			}
			p.prompt = &prompt{
				question: "Value of " + name + ": ",
				onSubmit: func(value string) {
					if value == "-" {
						p.addMessage(`"-" stands for stdin: create the znode without a value, then edit it`)
						return
					}
					p.confirmIf(p.mayBeAccidental(name, value), "Create "+argument.Absolute(parent, name)+"?", func() { p.create(parent, name, value) })
				},
			}
		},
	}
}

// create creates a znode and expands its parent, so that the new znode is visible.
func (p *page) create(parent, name, value string) {
	p.runIn(parent, "create", "-p", "--", name, value)
	p.pendingSelection = argument.Absolute(parent, name)
	if d := p.root.find(parent); d != nil {
		d.setFilter("")
	} else if _, shown := p.root.rowIndex(parent); shown {
		p.watchChildren(p.root.find(ops.Parent(parent)).expand(parent))
	}
}

// undo reverts the last journaled command. The confirmation shows that command, because it may have been run
// from another terminal.
func (p *page) undo() {
	last, err := p.app.Mutations.Journal().Last(p.app.Sessions.Resolved.String())
	if err != nil {
		p.addMessage(err.Error())
		return
	}
	p.confirm(fmt.Sprintf("Take back '%s'?", last.Command), p.keyInWord, func() { p.run("undo", strconv.Itoa(last.ID)) })
}

// edit opens the selected value in an editor, unless the connection is read-only or another command is
// running. If the key may be part of a word typed by mistake, edit asks first, because the rest of the word
// would otherwise be typed into the editor.
func (p *page) edit() {
	path := p.selected
	if p.state.ReadOnly || p.runningCommand != "" {
		p.run("edit", path) // shows why editing is not possible
		return
	}

	p.confirmIf(p.keyInWord, "Open "+path+" in the editor?", func() {
		p.window.Lend(func(ctx context.Context) {
			app := p.foregroundApp
			if app.Run(ctx, []string{"edit", path}) != 0 {
				fmt.Fprint(app.IO.Err, "Press Enter to go back to the tree. ")
				_, _ = input.ReadLine(ctx, app.IO.In) // continue on EOF or error too
			}
		}, func() {
			p.typedWord = ""
			p.startRead()
		})
	})
}
