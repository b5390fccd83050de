package cmd

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

var promptKeys = [][2]string{
	{"Tab, Down", "complete a word; choose in the menu, where PgDn turns pages"},
	{"Up", "earlier lines that begin with what you typed"},
	{"Right", "accept the grey text; Alt-F accepts a word of it"},
	{"Ctrl-R", "search the history; Ctrl-G cancels"},
	{"Alt-B, Alt-F", "move by a word or a name; Alt-Backspace and Alt-D cut one"},
	{"Ctrl-U, Ctrl-K", "cut to the start, to the end; Ctrl-Y inserts what was cut"},
	{"Alt-.", "insert the last word of the previous line"},
	{"Ctrl-_", "undo the last change of the line"},
	{"Alt-E", "open the line in $EDITOR"},
	{"Ctrl-C", "drop the line, or stop the foreground command"},
	{"Ctrl-D", "leave the shell"},
}

// writeShellHelp adds the page that "help" shows at the shell's prompt. It fits a window of 24 rows.
func (p *helpPage) writeShellHelp(*cli.App, *cobra.Command) {
	const column = 18
	p.writeProse(`Type commands without the word zooctl: ls, get, set, create, rm, watch, lock. cd changes the
working znode, and use the ensemble. | and > work as in sh, & runs a line in the background, and !
gives it to sh.`)
	p.writeHeading("Keys")
	for _, key := range promptKeys {
		p.writeItem(key[0], column, key[1])
	}
	p.writeProse("\n'help commands' lists all commands, 'help COMMAND' explains one, and 'help shell' explains quotes and pipes.")
}
