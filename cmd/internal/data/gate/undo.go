package gate

import (
	"context"
	"fmt"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/journal"
)

// Undo restores what the command of an entry has changed on this ensemble. source is the gate of e.Source, or
// nil if the entry has none. A dry run passes no guard.
func (g *Gate) Undo(e journal.Entry, source *Gate, opts journal.UndoOptions) (steps []journal.Step, err error) {
	opts.OnMessage = g.Notice
	undo := func(ctx context.Context, conn *ops.Conn) (err error) {
		if source == nil {
			steps, err = g.Journal.UndoWith(ctx, conn, e.ID, opts)
			return err
		}
		return source.Do(func(ctx context.Context, from *ops.Conn) (err error) {
			opts.Source = from
			steps, err = g.Journal.UndoWith(ctx, conn, e.ID, opts)
			return err
		})
	}
	if opts.DryRun {
		err = g.Do(undo)
		return steps, err
	}
	c := &change{source: source, write: undo, draft: &journal.Draft{}} // the journal saves an undo by itself
	c.effect = fmt.Sprintf("takes back '%s' (%s) in %s", e.Command, Znodes(e.Znodes), g.Ensemble)
	if opts.Part != "" {
		c.effect = fmt.Sprintf("takes back what '%s' has done at %s in %s", e.Command, opts.Part, g.Ensemble)
	}
	if source != nil {
		c.effect += " and " + source.Ensemble.String()
	}
	err = g.admitAndRun(c)
	if err == nil && len(steps) == 0 && !e.Undone && opts.Part == "" { // so that the next undo reaches the command before
		_, err = g.Journal.Save(journal.Entry{Command: fmt.Sprintf("undo %d", e.ID), Ensemble: e.Ensemble, Undoes: e.ID}, c.draft)
	}
	return steps, err
}
