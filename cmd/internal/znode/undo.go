package znode

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const (
	undoPart      hints.Hint = "run `zooctl undo show {entry}` to list the znodes that the command changed, and `zooctl undo {entry} PATH` to restore only one subtree"
	showOldValue  hints.Hint = "run `zooctl undo show {entry} -o wide` to see the state of the znode before the command"
	undoEarlier   hints.Hint = "run `zooctl undo {entry}` to undo an earlier command instead, which was: {command}"
	undoElsewhere hints.Hint = "run `zooctl --servers {servers} undo {entry}` to undo it"
	createParents hints.Hint = "run `zooctl mkdir -p {parents}`, with --default-acl if a parent was restricted, and then `zooctl undo {entry}`"
	listEntries   hints.Hint = "run `zooctl undo ls` to list the entries"
)

// undoResult is the JSON and YAML output of undo.
type undoResult struct {
	ID      int    `json:"id"`
	Command string `json:"command"`
	Created int    `json:"created"`
	Changed int    `json:"changed"`
	Deleted int    `json:"deleted"`
}

func newUndo(a *cli.App) *cobra.Command {
	var opts journal.UndoOptions

	cmd := &cobra.Command{
		Use:        "undo [N [PATH]]",
		SuggestFor: []string{"rollback", "revert", "undelete"},
		Short:      "Restore znodes as they were before a command",
		Long: `Undo your last change to this ensemble, or the command numbered N in 'undo ls'.

Without N, undo asks first on a terminal, unless it reverts the latest remaining write from that
terminal. For example, it asks if your last write went to another ensemble.

undo restores data and ACLs, but does not restore ephemeral znodes. Most versions start again at 0.
With PATH, it restores only that subtree and the parents that the command deleted. To reverse an undo,
find its number in 'undo ls' and undo that number.

zooctl saves the previous state in a local journal before rm, find --delete, txn, import, apply, cp,
mv, edit and ACL changes. A command that affects over ` + fmt.Sprint(journal.MaxZnodes) + ` znodes or ` + fmt.Sprint(journal.MaxBytes>>20) + `
MiB cannot be undone at all. For set, update and rm of a single znode, the state is saved if stdin,
stdout or stderr is a terminal. The journal keeps the last 100 commands for up to 30 days, in a
directory that only you can read. A loop of single writes does not evict a larger change.

Exit codes:
  65  nothing was undone, because a znode has changed or lost its parent since the command ran, a password hash was hidden, or you omitted N and the last command was not saved`,
		Example: `  zooctl undo --dry-run
  zooctl undo 12
  zooctl undo 12 /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Word.Optional(), spec.Pattern.Optional(), spec.UsesMutationPipeline, spec.ExitCodes(exit.CannotCreate), spec.IfEmpty("nothing would change")),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return undoCompletions(a), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
		},
		RunE: func(cmd *cobra.Command, args []string) error { return undo(a, cmd, args, opts) },
	}

	addDryRunFlag(cmd, &opts.DryRun)
	addMaxAdvanceFlag(cmd, &opts.MaxAdvance)
	cmd.AddCommand(newUndoLs(a), newUndoShow(a))

	return cmd
}

func undo(a *cli.App, cmd *cobra.Command, args []string, opts journal.UndoOptions) error {
	if err := rejectEmptyArgs(cmd, args); err != nil {
		return err
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}
	e, err := entryToUndo(g, cmd, args)
	if err != nil {
		return err
	}
	if len(args) == 2 {
		opts.Part = a.Shell.Pattern(args[1])
	}

	var namedEnsemble string
	if a.Line.Ensemble.Count() > 0 {
		namedEnsemble = g.Ensemble.Servers
	}

	var source *mutation.Gate
	if e.Source != "" {
		if source, err = a.OnEnsemble(cmd.Context(), e.Source, e.SourceContext).Mutations.Gate(cmd); err != nil {
			return err
		}
		if g, err = a.OnEnsemble(cmd.Context(), e.Ensemble, e.Context).Mutations.Gate(cmd); err != nil {
			return err
		}
	}

	var steps []journal.Step
	if len(args) == 0 {
		steps, err = g.UndoLast(e, source, namedEnsemble, opts)
	} else {
		steps, err = g.Undo(e, source, opts)
	}
	if err != nil {
		return undoFailure(e, args, err)
	}

	// This is no failure, because that would invite a second undo, which reverts an earlier command.
	if e.Ephemerals {
		a.IO.Warn("warning: '" + e.Command + "' also changed ephemeral znodes, which cannot be restored; restart the clients that created them")
	}

	what := e.Command
	if opts.Part != "" {
		what += ", at " + a.Shell.Path(args[1])
	}
	if a.IO.Terminal {
		where := g.Ensemble.Name
		if source != nil {
			where = source.Ensemble.Name + " to " + where
		}
		what += " (" + where + ", " + display.Ago(e.Time) + ")"
	}

	if opts.DryRun {
		if a.IO.Terminal {
			a.IO.Notice("would undo: " + what)
		}
		return a.IO.Print(render.Table[journal.Step]{
			Rows: render.Rows(steps),
			Columns: []render.Column[journal.Step]{
				{Name: "action", Cell: func(s journal.Step) any { return s.Action }},
				{Name: "path", Cell: func(s journal.Step) any { return render.Path(s.Path) }},
			},
		})
	}

	n := make(map[string]int)
	for _, s := range steps {
		n[s.Action]++
	}

	r := undoResult{e.ID, e.Command, n["create"], n["change"], n["delete"]}
	return a.IO.Print(render.Text{
		Text:  fmt.Sprintf("undone: %s; created %d, changed %d, deleted %d", what, r.Created, r.Changed, r.Deleted),
		Value: r,
	})
}

// undoFailure adds the number of the entry to err, and a hint if there was an obstacle or a write lost the
// connection. Servers close the connection if a transaction exceeds their limit.
func undoFailure(e journal.Entry, args []string, err error) error {
	if _, named := errors.AsType[*cli.Failure](err); named {
		return err
	}

	failure := &cli.Failure{Op: "undo", Path: strconv.Itoa(e.ID), Err: err}
	_, isConflict := errors.AsType[*journal.ChangedError](err)
	cannotRestoreAll := isConflict || errors.Is(err, backup.ErrHidden)
	missing, lacksParents := errors.AsType[*journal.MissingParentsError](err)
	switch {
	case lacksParents && e.Source != "": // a suggested command could address the wrong ensemble
		failure.Hint = "create each missing parent in its ensemble, with its former ACL, and then undo this entry by its number"
	case lacksParents:
		again := []string{strconv.Itoa(e.ID)}
		if len(args) == 2 {
			again = append(again, args[1])
		}
		failure.Hint = createParents.With(missing.Paths, again)
	case cannotRestoreAll && e.Znodes > 1:
		failure.Hint = undoPart.With(e.ID)
	case cannotRestoreAll:
		failure.Hint = showOldValue.With(e.ID)
	case errors.Is(err, ops.ErrOutcomeUnknown), errors.Is(err, session.ErrWriteKeepsDisconnecting):
		failure.Hint = "run the command again to finish; if the servers have a smaller jute.maxbuffer than the default, pass that limit with --maxbuffer"
	}
	return failure
}

// entryToUndo returns the journal entry given in args, or else the last entry for the ensemble.
func entryToUndo(g *mutation.Gate, cmd *cobra.Command, args []string) (journal.Entry, error) {
	if len(args) == 0 {
		e, err := g.Journal.Last(g.Ensemble.Servers)
		if unsaved, ok := errors.AsType[*journal.UnsavedError](err); ok {
			hint := undoEarlier.With(unsaved.Before.ID, unsaved.Before.Command)
			return e, &cli.Failure{Op: "undo", Err: err, Hint: hint}
		}
		if errors.Is(err, journal.ErrNoEntry) {
			err = errtext.New(err, "nothing to undo: the undo journal has no command left to revert for these servers and this chroot")
		}
		return e, err
	}

	n, err := parseEntryNumber(cmd, args[0])
	if err != nil {
		return journal.Entry{}, err
	}

	all, err := g.Journal.List()
	i := slices.IndexFunc(all, func(e journal.Entry) bool { return e.ID == n })
	if i < 0 {
		return journal.Entry{}, &cli.Failure{Op: "undo", Path: args[0], Err: cmp.Or(err, journal.ErrNoEntry)}
	}

	e := all[i]
	if !e.IsOn(g.Ensemble.Servers) {
		elsewhere := &cli.UsageError{Reason: e.Command + " was on another ensemble", Hint: undoElsewhere.With(e.Ensemble, e.ID)}
		return e, &cli.Failure{Op: "undo", Path: args[0], Err: elsewhere}
	}
	return e, nil
}

func parseEntryNumber(cmd *cobra.Command, text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n <= 0 {
		return 0, cli.UsageErrorf(cmd, "%q is not a valid undo entry number: %s", text, listEntries.With())
	}
	return n, nil
}

// undoCompletions returns the IDs of the journal entries that have not been undone, for shell completion.
func undoCompletions(a *cli.App) []string {
	all, _ := a.Mutations.Journal().List() // completion cannot report errors
	var numbers []string
	for _, e := range all {
		if !e.Undone {
			numbers = append(numbers, cobra.CompletionWithDesc(strconv.Itoa(e.ID), e.Command))
		}
	}
	return numbers
}
