package cli

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

// ShellState is what the lines of one shell share. Only the goroutine that runs
// the lines touches it, except for Muted and, while a line is typed, conns and Secrets.
type ShellState struct {
	Getenv           func(string) string
	newRoot          func(*App) *cobra.Command // the tree of commands for one line
	mu               sync.Mutex                // guards conns and Secrets, which completion reads, too
	conns            map[string]*ops.Conn      // by target
	Secrets          map[string][]byte         // typed for --auth
	Dir              string                    // where relative paths start
	PreviousDir      string                    // where 'cd -' goes
	InShell          bool                      // a shell runs the lines
	Ensemble         Ensemble                  // chosen for the shell's lines
	PreviousEnsemble Ensemble                  // where 'use -' goes
	kept             *target.Kept              // nil outside a shell and browse
	Interactive      bool                      // a user types the lines, at a prompt or in browse
	Background       bool                      // this is the background process of a hold
	Sources          int                       // depth of nested source commands
	Script           bool                      // the lines are read from stdin
	MidLine          bool                      // the last answer did not end with a newline
	Demo             *localcluster.Cluster     // the throw-away ensemble of the shell, if it has one
	Typed            func() []string           // the lines typed at the prompt, oldest first
	Exited           bool                      // 'exit' has run
	ExitStatus       int                       // the status that 'exit' was given
	Jobs             subprocess.Lines          // lines in the background
	inJob            bool                      // the line runs in the background of a shell, and gets no signals
	shownForms       map[string]bool           // the zooctl equivalents of zkCli.sh commands that were shown already
	Muted            atomic.Int32              // while above 0, a child or the line editor handles signals
	LastSignal       atomic.Int32              // the last signal
	signals          *subprocess.Signals       // nil until Listen
	death            subprocess.Death          // of the program, after its line

	Interrupted      bool // SIGINT ended the line, and so this program
	ChildInterrupted bool // the same, but Ctrl-C went only to a child that had the terminal

	Shells  []*shell.Shell      // those that write beside the lines: the one at the prompt, and any with a job
	Watches *watches.Set        // nil outside a shell, and in its background
	Aliases map[string][]string // the words that a name stands for at the beginning of a line
	// CompletePath suggests znodes at a prompt, unless it returns false; nil where there is no prompt.
	CompletePath func(cmd *cobra.Command, a *App, dir, typed, stem string) bool
	// Show shows an answer at a prompt, unless it returns false.
	Show func(ctx context.Context, a *App, v render.View) (bool, error)
	// Redo runs the earlier line with a number again; nil where Watches is.
	Redo func(cmd *cobra.Command, a *App, number int) error
	// Opened gets each new session of an interactive shell, to report its loss.
	Opened func(a *App, conn *ops.Conn)
}

// Close ends the lines in the background and the sessions with the ensembles.
func (s *ShellState) Close() {
	s.Jobs.End(s.Jobs.List())
	s.Watches.Remove(func(watches.Key) bool { return true })
	s.mu.Lock()
	all := s.conns
	s.conns = nil
	s.mu.Unlock()
	for _, conn := range all {
		_ = conn.Close() // the session ends either way
	}
}
