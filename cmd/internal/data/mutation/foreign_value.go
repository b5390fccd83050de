package mutation

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// SaveForeignValue protects user data that a recipe is about to overwrite. Call it before the recipe sets the
// znode to next, or deletes it if next is nil. isRecipeValue reports whether a value was written by the
// recipe. Any other value is saved in a full undo journal entry, which replaces m.
func (m *NoUndoMark) SaveForeignValue(ctx context.Context, conn *ops.Conn, path string, next []byte, isRecipeValue func([]byte) bool) error {
	var data []byte
	err := ops.Retry(ctx, ops.Unanswered, func() (err error) {
		data, _, err = conn.Get(ctx, path)
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNoNode), errors.Is(err, ops.ErrNoAuth): // writing does not require the read permission
		return nil
	case err != nil || len(data) == 0 || isRecipeValue(data):
		return err
	}

	m.gate.discardUndo(&m.change)
	m.change.subject = path

	for range maxSaveAttempts {
		if m.change.draft, err = draftOfValue(ctx, conn, path, next); err != nil {
			return err
		}
		m.gate.saveUndo(&m.change)
		// This warning is printed even without a terminal.
		if m.change.savedEntry.ID == 0 && m.change.removeMarks != nil && !m.change.warnedNoUndo {
			m.gate.Warn(m.gate.newJournalEntry(&m.change).Command + ": the value of " + path + " cannot be kept for undo")
		}

		if err := m.change.draft.Verify(ctx, conn); m.change.savedEntry.ID == 0 || !errors.Is(err, backup.ErrConflict) {
			return err
		}
	}
	return nil // the znode keeps changing; the journal holds a recent value
}

// draftOfValue returns the undo data for setting a znode to next, or for deleting it if next is nil.
func draftOfValue(ctx context.Context, conn *ops.Conn, path string, next []byte) (*journal.Draft, error) {
	draft := &journal.Draft{}
	if next == nil {
		_, err := draft.AddDeletions(ctx, conn, []string{path})
		return draft, err
	}
	states, err := journal.Current(ctx, conn, path)
	if err == nil && states[0] != nil {
		draft.Add(journal.Change{Path: path, Old: states[0], New: &journal.State{Data: next, ACL: states[0].ACL}})
	}
	return draft, err
}
