package mutation

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/ops"
)

// maxSaveAttempts limits how often a change is reread and saved because other clients modify its znodes.
// After that the change is written without undo data, so that a busy client cannot block an operator.
const maxSaveAttempts = 8

var errTooMuchContention = errors.New("other clients are changing the znodes faster than they can be saved for undo")

var errOnlyEphemerals = errors.New("ephemeral znodes cannot be restored")

// checkUndoable predicts whether saving c will fail, so that the confirmation prompt can mention it.
func (g *Gate) checkUndoable(c *change) error {
	switch {
	case c.draft == nil:
		return nil
	case c.draft.Err() != nil:
		return c.draft.Err()
	case c.draft.Len() > 0:
		return cmp.Or(g.Journal.CheckRoom(c.draft), c.draft.Hidden())
	case c.draft.HasEphemerals():
		return errOnlyEphemerals
	}
	return nil
}

// isDiskFull reports whether err means that the journal ran out of space. This is reported even without a
// terminal. Other file system errors are not, because services often have no writable journal directory.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG)
}

// saveUndo writes the undo data in c.draft to the journal. If there is none or saving fails, it records only
// that the command ran (see [NoUndoMark]), and the command continues.
func (g *Gate) saveUndo(c *change) {
	if g.DryRun != nil {
		return
	}

	if c.draft != nil {
		err := g.writeJournalEntry(c)
		if reason := cmp.Or(err, c.draft.Hidden()); reason != nil {
			g.warnNoUndo(c, reason)
		}
		if err == nil {
			return
		}
	}

	if c.removeMarks != nil {
		return
	}
	for _, side := range g.affectedGates(c) {
		c.removeMarks = append(c.removeMarks, g.Journal.MarkUnsaved(side.Ensemble.Servers, g.newJournalEntry(c).Command, c.setValuePath))
	}

	// Each cron job has a terminal ID of its own, so marks of unattended commands would accumulate.
	if g.Attended {
		c.removeMarks = append(c.removeMarks, g.Terminal.markUnsaved(g.newJournalEntry(c)))
	}
}

// warnNoUndo says once that c cannot be undone. Without a user at the terminal, only unusual reasons are reported.
func (g *Gate) warnNoUndo(c *change, reason error) {
	isReported := g.onTerminal() || g.Typed || errors.Is(reason, errTooMuchContention) || isDiskFull(reason)
	if isReported && !c.warnedNoUndo && !c.scripted {
		g.Warn(g.newJournalEntry(c).Command + ": this cannot be undone: " + reason.Error())
		c.warnedNoUndo = true
	}
}

// writeJournalEntry creates, updates or discards the journal entry of c so that it matches c.draft.
func (g *Gate) writeJournalEntry(c *change) error {
	switch {
	case c.draft.Err() != nil:
		return c.draft.Err()
	case c.draft.Len() == 0 && c.draft.HasEphemerals():
		return errOnlyEphemerals
	case c.draft.Len() == 0:
		g.discardUndo(c)
		return nil
	case c.savedEntry.ID != 0:
		return g.Journal.Amend(c.savedEntry, c.draft)
	}

	saved, err := g.Journal.Save(g.newJournalEntry(c), c.draft)
	if err == nil {
		c.savedEntry = saved
	}
	return err
}

func (g *Gate) newJournalEntry(c *change) journal.Entry {
	e := journal.Entry{
		Command:      strings.TrimSpace(g.Command + " " + c.subject),
		Ensemble:     g.Ensemble.Servers,
		EnsembleName: g.Ensemble.Name,
		Terminal:     g.Terminal.ID,
		Scripted:     c.scripted,
	}
	if c.sourceGate != nil {
		e.Context = g.Ensemble.Context
		e.Source = c.sourceGate.Ensemble.Servers
		e.SourceContext = c.sourceGate.Ensemble.Context
	}
	return e
}

// discardUndo removes the journal entry and marks of a change that wrote nothing.
func (g *Gate) discardUndo(c *change) {
	if c.savedEntry.ID != 0 {
		_ = g.Journal.Discard(c.savedEntry.ID) // a leftover entry is harmless: undo finds nothing to do
	}
	for _, unmark := range c.removeMarks {
		unmark()
	}
	c.savedEntry, c.removeMarks = journal.Entry{}, nil
}

// discardIfFailed discards a single-request change if the request definitely failed. It returns err.
func (g *Gate) discardIfFailed(c *change, err error) error {
	if err != nil && !errors.Is(err, ops.ErrOutcomeUnknown) {
		g.discardUndo(c)
	}
	return err
}

// forgetUndeleted removes the znodes that could not be deleted from the journal entry. Otherwise undo would
// see them as conflicts and refuse to restore the rest.
func (g *Gate) forgetUndeleted(c *change, d *journal.Draft, err error) {
	kept, partial := errors.AsType[ops.Failures](err)
	if !partial {
		return
	}
	for _, k := range kept {
		d.CancelDeletion(k.Path)
	}
	g.saveUndo(c)
}

// prepareSingleWrite decides whether c, which changes one znode, is saved for undo. Without a terminal it is
// not, because scripts make such changes in loops, where saving would cost several requests and an fsync each.
func (g *Gate) prepareSingleWrite(c *change) {
	c.draft, c.scripted = nil, !g.onTerminal() && !g.Typed
	if !c.scripted || g.Attended {
		c.draft = &journal.Draft{}
	}
}

// toleratesReadError reports whether c is written although reading its undo data failed with err.
func (c *change) toleratesReadError(ctx context.Context, err error) bool {
	return c.scripted && err != nil && ctx.Err() == nil && !errors.Is(err, ops.ErrNoServer)
}

// missingParents returns the ancestors of path that do not exist, nearest first.
func missingParents(ctx context.Context, conn *ops.Conn, path string) (missing []string) {
	for path = ops.Parent(path); len(path) > 1; path = ops.Parent(path) {
		if _, exists, err := conn.Exists(ctx, path); exists || err != nil {
			break
		}
		missing = append(missing, path)
	}
	return missing
}

// addMissingParents records in d that the missing ancestors of a path will be created, so that undo deletes
// them.
func addMissingParents(ctx context.Context, conn *ops.Conn, d *journal.Draft, below string) {
	missing := missingParents(ctx, conn, below)
	if len(missing) == 0 {
		return
	}

	// All of them get the same ACL as the topmost one.
	acl, err := conn.DefaultACL(ctx, missing[len(missing)-1])
	if err != nil {
		return
	}
	for _, path := range missing {
		d.Add(journal.Change{Path: path, New: &journal.State{ACL: acl}, Parent: true})
	}
}
