package znode

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/wire"
)

// undoJournal returns the user's journal.
func undoJournal(a *cli.App) journal.Journal {
	dir := a.Dirs().State
	if dir == "" {
		return journal.New("")
	}
	return journal.New(filepath.Join(dir, "undo"))
}

// importMarks recognizes what an import has finished that was killed at its very end.
func importMarks(a *cli.App) backup.Memory {
	dir := a.Dirs().State
	if dir == "" {
		return nil
	}
	return journal.Marks{Dir: filepath.Join(dir, "imports"), Ensemble: a.Line.Target.String()}
}

// saveForUndo stores what cmd is about to do to the znode at path, or to those below it. If that cannot
// be stored, cmd goes on; on a terminal, the user learns that it cannot be undone.
func saveForUndo(a *cli.App, cmd *cobra.Command, path string, d *journal.Draft) {
	if d.Err() == nil && d.Len() == 0 {
		return
	}
	_, err := undoJournal(a).Save(journal.Entry{Command: cli.CommandName(cmd) + " " + path, Ensemble: a.Line.Target.String()}, d)
	if err != nil && a.Answerable {
		a.Notice(cli.Label(cli.CommandName(cmd), path) + "this cannot be undone: " + err.Error())
	}
}

// saveValue stores the state of a znode before cmd replaces its data, or creates it.
func saveValue(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn, path string, data []byte) {
	d := &journal.Draft{}
	if old, err := journal.Current(ctx, conn, path); err != nil {
		d.Fail(err)
	} else if old[0] == nil {
		d.Add(journal.Change{Path: path, New: &journal.State{Data: data, ACL: wire.WorldACL()}})
	} else {
		d.Add(journal.Change{Path: path, Old: old[0], New: &journal.State{Data: data, ACL: old[0].ACL}})
	}
	saveForUndo(a, cmd, path, d)
}

// addDeletions reads znodes that rm is about to delete.
func addDeletions(ctx context.Context, conn *ops.Conn, paths []string, d *journal.Draft) {
	old, err := journal.Current(ctx, conn, paths...)
	if err != nil {
		d.Fail(err)
	}
	for i, state := range old {
		if state != nil {
			d.Add(journal.Change{Path: paths[i], Old: state})
		}
	}
}

// addRemoval reads subtrees that rm -r is about to delete.
func addRemoval(ctx context.Context, conn *ops.Conn, paths []string, d *journal.Draft) error {
	for _, path := range paths {
		if err := d.AddRemoval(ctx, conn, path); err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}
	}
	return nil
}

// severalOf names the first of several paths.
func severalOf(paths []string) string {
	if len(paths) == 1 {
		return paths[0]
	}
	return fmt.Sprintf("%s and %d more", paths[0], len(paths)-1)
}
