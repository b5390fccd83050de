package cmd

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

var promptKeys = [][2]string{
	{"Tab", "complete a word; Tab or Down selects, and Enter accepts"},
	{"Up, Down", "recall matching commands, or move between rows"},
	{"Right", "accept the grey suggestion; Alt-F accepts one word"},
	{"Ctrl-R", "search the history; Enter runs, Tab edits, Ctrl-G cancels"},
	{"Alt-B, Alt-F", "move by one word; Alt-Backspace and Alt-D cut one word"},
	{"Ctrl-U, Ctrl-K", "cut to the start or end of the line; Ctrl-Y pastes"},
	{"Alt-.", "insert the last word of the previous line"},
	{"Ctrl-_", "undo the last edit"},
	{"Alt-E", "open the line in $EDITOR"},
	{"Ctrl-C", "discard the line, or stop the foreground command"},
	{"Ctrl-D", "exit the shell"},
}

// writeShellHelp adds the page that "help" shows at the shell's prompt. It fits a window of 24 rows.
func (p *helpPage) writeShellHelp(*cli.App, *cobra.Command) {
	const column = 18
	p.writeProse(`Type commands without the word zooctl: ls, get, set, create, rm, watch, lock. Run 'cd
PATH' to change the current znode, and 'use NAME' to switch ensembles. Pipes (|) and redirection (>)
need spaces around them. End a command with & to run it in the background, or start it with ! for the system shell.`)
	p.writeHeading("Keys")
	for _, key := range promptKeys {
		p.writeItem(key[0], column, key[1])
	}
	p.writeProse("\n'help commands' lists all commands, 'help COMMAND' explains one, and 'help shell' explains quotes and pipes.")
}
