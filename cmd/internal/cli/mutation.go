package cli

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops"
)

const tryLocally hints.Hint = "this command never runs in a protected context, even with --yes; run `zooctl cluster up` to start a local ensemble for it"

// Journal returns the user's undo journal.
func (a *App) Journal() journal.Journal { return journal.New(a.journalDir()) }

// journalDir returns the directory of the undo journal, or "" if there is none.
func (a *App) journalDir() string {
	dir := a.recordsDir()
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "undo")
}

// OpenGate returns the mutation pipeline for a command that is about to write. It fails immediately if a
// safeguard forbids writing. With --fenced, cmd's writes become conditional on the inherited locks. A dry run
// skips these checks.
func (a *App) OpenGate(cmd *cobra.Command) (*mutation.Gate, error) {
	if dryrun.From(cmd.Context()) != nil {
		return a.Gate(cmd)
	}
	if a.readOnly { // applies to every ensemble, so there is no need to resolve one
		return nil, &Failure{Op: CommandName(cmd), Err: mutation.ErrReadOnly}
	}

	g, err := a.Gate(cmd)
	if err != nil {
		return nil, err
	}
	if g.Ensemble.Protected && spec.Has(cmd, spec.NeverProtected) {
		return nil, &Failure{Err: g.Refusal(mutation.ErrProtected), Hint: tryLocally.With()}
	}
	return g, cmp.Or(g.Check(), a.applyFencing(cmd))
}

// Gate returns the mutation pipeline for the invocation's ensemble. The pipeline applies safeguards, asks for
// confirmation and writes the undo journal. Gate itself checks nothing, so it also suits dry runs.
func (a *App) Gate(cmd *cobra.Command) (*mutation.Gate, error) {
	t, err := a.Target(cmd.Context())
	if err != nil {
		return nil, err
	}

	// A proxy's ports are temporary, so the journal records the real servers.
	servers := target.BehindProxy(a.Shell.Getenv, t.String())
	warn := a.ErrorWarning
	if cmd.Flags().Changed("watch") { // the command keeps running, so its warnings cannot wait for the outcome
		warn = a.Warn
	}

	journalDir := a.journalDir()
	g := &mutation.Gate{
		Command:   CommandName(cmd),
		Ensemble:  mutation.Ensemble{Servers: servers, Name: t.Label(), Context: t.Context, ReadOnly: t.ReadOnly, Protected: t.Protected},
		Journal:   journal.New(journalDir),
		Terminal:  mutation.Terminal{ID: input.TerminalID(), Dir: journalDir},
		Confirmed: a.Yes,
		Typed:     a.atPrompt(),
		Attended:  a.Terminal || isTerminal(a.In) || isTerminal(a.Err) || a.promptDir() != "",
		Notice:    a.noticeWithHint,
		Warn:      func(message string) { warn(a.Addressed(message)) },
		Progress:  func(phase string, total int) mutation.Bar { return a.Progress(phase, total) },
		Do:        a.doWithSharedTimeout(cmd),
		DryRun:    dryrun.From(cmd.Context()),
	}

	if t.Context == "" && t.Cluster == "" {
		g.Ensemble.Name = cmp.Or(briefServers(servers), servers)
	}
	if a.Shell.isDemo(t.String()) && t.Context == "" {
		g.Ensemble.Name = "the demo" // its addresses mean nothing to the user
	}
	if dir := a.recordsDir(); dir != "" {
		g.Imports = journal.Marks{Dir: filepath.Join(dir, "imports"), Ensemble: servers}
	}

	if a.CanPrompt() {
		g.Ask = func(question string) error { return a.Confirm(cmd.Context(), question) }
	}
	switch {
	case !a.atPrompt() && a.promptDir() == "":
	case a.Shell.isBackgroundJob, !a.Shell.InShell && !input.CanReadTerminal(): // nobody could answer
	case g.Ask != nil:
		g.AskIfTooLarge = g.Ask
	case isTerminal(a.Err):
		g.AskIfTooLarge = func(question string) error { return a.confirmInPipeline(cmd.Context(), question) }
	}

	return g, nil
}

// LineGate calls [App.Gate] with the running command.
func (a *App) LineGate() (*mutation.Gate, error) { return a.Gate(a.Line.cmd) }

// doWithSharedTimeout returns a function like [App.Do] whose calls share a single --timeout budget.
func (a *App) doWithSharedTimeout(cmd *cobra.Command) func(mutation.Work) error {
	var spent time.Duration
	return func(work mutation.Work) error {
		left := time.Duration(a.timeout)
		if left > 0 {
			left = max(left-spent, 1)
		}
		began := time.Now()
		defer func() { spent += time.Since(began) }()
		return doWithTimeout(a, cmd, left, work)
	}
}

// CheckWritable applies the safeguards to a command that writes outside the mutation pipeline. It fails under
// --read-only or a read-only context, asks for confirmation on a protected context, and leaves a mark in the
// undo journal. A command that writes only with a certain flag calls it when that flag is set.
func (a *App) CheckWritable(cmd *cobra.Command) error {
	g, err := a.OpenGate(cmd)
	if err != nil {
		return err
	}

	g.Confirmed = g.Confirmed || spec.Has(cmd, spec.OwnConfirmation)
	if spec.Has(cmd, spec.TemporaryWritesOnly) {
		err = g.Admit()
	} else {
		a.Line.journalMark, err = g.Unsaved()
	}
	a.Line.writesConfirmed = g.Confirmed
	return err
}

// SaveForeignValue journals a value that a recipe did not write but is about to delete or replace. See
// [mutation.NoUndoMark.SaveForeignValue].
func (a *App) SaveForeignValue(ctx context.Context, conn *ops.Conn, path string, next []byte, isOwn func([]byte) bool) error {
	return a.Line.journalMark.SaveForeignValue(ctx, conn, path, next, isOwn)
}

// finishJournalMark removes the command's journal mark if err shows that nothing was written.
func (a *App) finishJournalMark(err error) {
	if _, misused := errors.AsType[*UsageError](err); misused {
		err = ops.ErrBadArguments
	}
	if a.Line.journalMark != nil {
		a.Line.journalMark.Done(err)
	}
}

// WriteUnsaved performs one write for a command that reads its operations from stdin. It applies the
// safeguards, but does not save the old state for undo. It never prompts, because the prompt would consume
// the following input.
func (a *App) WriteUnsaved(write func() error) error {
	g, err := a.LineGate()
	if err != nil {
		return err
	}

	g.Ask = nil
	mark, err := g.Unsaved()
	if err != nil {
		return err
	}

	err = write()
	mark.Done(err)
	return err
}

// OnEnsemble returns an App for the servers that an earlier command used. It prefers that command's context,
// which has the credentials and safeguards, provided the context still points to the same servers.
func (a *App) OnEnsemble(ctx context.Context, servers, contextName string) *App {
	candidates := []*App{a}
	if contextName != "" {
		candidates = []*App{a.InContext(contextName), a}
	}
	for _, other := range candidates {
		if t, err := other.Target(ctx); err == nil && t.String() == servers {
			return other
		}
	}
	return onEnsemble(a, Ensemble{Servers: servers})
}
