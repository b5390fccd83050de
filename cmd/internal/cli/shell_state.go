package cli

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/shell"
)

// ShellState is the state shared by all commands of one shell. Only the goroutine that runs the commands
// accesses it, with two exceptions: Muted is atomic, and completion uses conns and Secrets while a line is
// being typed.
type ShellState struct {
	Getenv  func(string) string
	newRoot func(*App) *cobra.Command // builds the command tree for one invocation

	// mu guards conns, sessionKeys, dialFailed and Secrets, which completion reads, too.
	mu          sync.Mutex
	conns       map[string]*ops.Conn // open sessions, by target key
	kerberos    sync.Map             // the *ops.Kerberos of each ensemble, outside a shell
	sessionKeys map[Ensemble]string  // the key in conns that was last used for each ensemble
	dialFailed  map[string]bool      // the keys for which the last attempt to open a session failed
	trace       traceSwitch          // the trace output of conns
	Secrets     map[string][]byte    // secrets entered at --auth prompts

	Dir              string   // the working znode, where relative paths start
	PreviousDir      string   // where 'cd -' goes
	InShell          bool     // commands are run by zooctl's shell
	Ensemble         Ensemble // the shell's current ensemble
	PreviousEnsemble Ensemble // where 'use -' goes

	LastErrorIsJSON atomic.Bool // the latest error was printed as JSON

	// pinnedEnsemble is the ensemble fixed by [App.KeepEnsemble]. It is nil outside a shell and browse.
	pinnedEnsemble    *target.PinnedEnsemble
	reportedFailedEnv atomic.Bool // the user was told that a failed 'cluster env' has selected the ensemble

	Interactive      bool                      // a user enters the commands, at a prompt or in browse
	Background       bool                      // this is a holder process; see [App.InBackground]
	Sources          int                       // depth of nested source commands
	Script           bool                      // commands are read from stdin
	MidLine          bool                      // the last output did not end with a newline
	Demo             *localcluster.Cluster     // the temporary cluster started by 'zooctl demo', or nil
	Typed            func() []string           // the lines typed at the prompt, oldest first
	RunningLine      string                    // the line that the top-level shell is running
	Exited           bool                      // 'exit' has run
	ExitStatus       int                       // the status that 'exit' was given
	Jobs             subprocess.BackgroundJobs // background jobs
	isBackgroundJob  bool                      // this is a background job, which receives no signals
	shownEquivalents map[string]bool           // the zooctl equivalents of zkCli.sh commands that were shown already
	Muted            atomic.Int32              // while above 0, a child or the line editor handles signals
	LastSignal       atomic.Int32              // the number of the last signal received
	signals          *subprocess.Signals       // nil until Listen
	exitSignal       subprocess.SignalExit     // the signal to re-raise when the process exits

	Interrupted      bool // SIGINT interrupted the command and will terminate this process
	ChildInterrupted bool // like Interrupted, but Ctrl-C reached only a child that owned the terminal

	Shells  []*shell.Shell      // shells with asynchronous output: the interactive one and any with jobs
	Watches *watches.Set        // nil outside a shell and in background jobs
	Aliases map[string][]string // expansions of command aliases
	// CompletePath overrides znode completion at the prompt. If it is nil or returns false, the default
	// completion is used.
	CompletePath func(cmd *cobra.Command, a *App, dir, typed, stem string) bool
	// ReadForCompletion, if not nil, runs read for a completion at the prompt. The menu follows every key press, so
	// it may return the earlier result for the same key.
	ReadForCompletion func(cmd *cobra.Command, a *App, key string, read func(context.Context, *ops.Conn) ([]string, error)) ([]string, error)
	// Show overrides how a result is displayed at the prompt. If it is nil or returns false, the result is
	// printed normally.
	Show func(ctx context.Context, a *App, v render.View) (bool, error)
	// Redo reruns a numbered history entry. It is nil whenever Watches is nil.
	Redo func(cmd *cobra.Command, a *App, number int) error
	// Opened is called for each new session of an interactive shell, so that the shell can report when the
	// session is lost.
	Opened func(a *App, conn *ops.Conn)
	// OnWatchSet, if not nil, tells the shell that started this background job that the job's watch is set.
	OnWatchSet func()
}

// Close stops the background jobs and watches, and closes all sessions.
func (s *ShellState) Close() {
	s.Jobs.End(s.Jobs.List())
	s.Watches.Remove(func(watches.Key) bool { return true })

	s.mu.Lock()
	all := s.conns
	s.conns = nil
	s.mu.Unlock()
	for _, conn := range all {
		_ = conn.Close() // if Close fails, the session expires
	}

	stderrQueue.Flush(maxFlushTime)
}
