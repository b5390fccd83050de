package znode

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/journal"
)

// restored is the result of undo in JSON and YAML: numbers of znodes.
type restored struct {
	ID      int    `json:"id"`
	Command string `json:"command"`
	Created int    `json:"created"`
	Changed int    `json:"changed"`
	Deleted int    `json:"deleted"`
}

func newUndo(a *cli.App) *cobra.Command {
	dryRun := false
	cmd := &cobra.Command{
		Use:   "undo [N]",
		Short: "Restore znodes as they were before a command",
		Long: fmt.Sprintf(`Undo restores the data and ACLs that znodes had before a command of yours: the last one
on this ensemble that is not undone yet, or number N of 'undo ls'. If another client has changed one
of the znodes since, undo changes nothing and exits with 65. --dry-run prints what it would do. An undo
can be undone, too, by its number.

Zooctl keeps the old state before rm -r, import, apply, cp, mv, edit and changes of ACLs, and on a
terminal also before set and rm. It keeps the last 100 commands for 30 days, in a folder that only you can read. A
command that changes more than %d znodes or %d MiB cannot be undone; rm -r says so before it asks.
Ephemeral znodes cannot be restored.`, journal.MaxZnodes, journal.MaxBytes>>20),
		Example: `  zooctl undo --dry-run
  zooctl undo 12`,
		GroupID:     cli.GroupZnode,
		Annotations: cli.Writes(73),
		Args:        cli.Between(0, 1),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return undoable(a), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			entries, err := entriesToUndo(a, cmd, args)
			if err != nil {
				return err
			}
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				var e journal.Entry
				var steps []journal.Step
				for _, e = range entries { // a command that has failed has left nothing to undo
					if steps, err = undoJournal(a).Undo(ctx, conn, e.ID, dryRun); err != nil {
						return &cli.Failure{Op: "undo", Path: strconv.Itoa(e.ID), Err: err}
					}
					if len(steps) > 0 {
						break
					}
				}
				if dryRun {
					return a.Print(render.Table[journal.Step]{Rows: render.Rows(steps), Columns: []render.Column[journal.Step]{
						{Name: "action", Cell: func(s journal.Step) any { return s.Action }},
						{Name: "path", Cell: func(s journal.Step) any { return s.Path }},
					}})
				}
				r := restored{ID: e.ID, Command: e.Command}
				for _, s := range steps {
					*map[string]*int{"create": &r.Created, "change": &r.Changed, "delete": &r.Deleted}[s.Action]++
				}
				return a.Print(render.Text{
					Text:  fmt.Sprintf("undone: %s; created %d, changed %d, deleted %d", e.Command, r.Created, r.Changed, r.Deleted),
					Value: r,
				})
			})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "change nothing, and print what would change")
	cmd.AddCommand(newUndoLs(a))
	return cmd
}

// entriesToUndo returns the entry that the line names, or all those on its ensemble that are not undone.
func entriesToUndo(a *cli.App, cmd *cobra.Command, args []string) ([]journal.Entry, error) {
	n := 0
	if len(args) > 0 {
		var err error
		if n, err = strconv.Atoi(args[0]); err != nil || n <= 0 {
			return nil, cli.Misused(cmd, "%q is not a number from 'undo ls'", args[0])
		}
	}
	all, err := undoJournal(a).List()
	if err != nil {
		return nil, &cli.Failure{Op: "undo", Err: err}
	}
	here := a.Line.Target.String()
	var found []journal.Entry
	for _, e := range all {
		switch {
		case n == 0 && e.Ensemble == here && !e.Undone && e.Undoes == 0, e.ID == n && e.Ensemble == here:
			found = append(found, e)
		case e.ID == n:
			return nil, &cli.Failure{Op: "undo", Path: args[0], Err: &cli.UsageError{Reason: e.Command + " was on another ensemble", Hint: "--servers " + e.Ensemble + " undoes it"}}
		}
	}
	if len(found) == 0 {
		return nil, &cli.Failure{Op: "undo", Path: strings.Join(args, ""), Err: journal.ErrNoEntry}
	}
	return found, nil
}

// undoable returns the numbers of the commands that can be undone, for completion.
func undoable(a *cli.App) []string {
	all, _ := undoJournal(a).List() // a completion shows no errors
	var numbers []string
	for _, e := range all {
		if !e.Undone {
			numbers = append(numbers, cobra.CompletionWithDesc(strconv.Itoa(e.ID), e.Command))
		}
	}
	return numbers
}
