package mutation

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
)

// SaveForeignValue comes before a recipe gives a znode the value next, or deletes it if that is nil. If the znode has a
// value, and isOwn does not know it as the recipe's, an entry for undo takes the place of the mark.
func (m *Mark) SaveForeignValue(ctx context.Context, conn *ops.Conn, path string, next []byte, isOwn func([]byte) bool) error {
	var data []byte
	err := ops.Retry(ctx, ops.Unanswered, func() (err error) {
		data, _, err = conn.Get(ctx, path)
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNoNode), errors.Is(err, ops.ErrNoAuth): // the write needs no permission to read
		return nil
	case err != nil || len(data) == 0 || isOwn(data):
		return err
	}
	m.g.discard(&m.c)
	m.c.subject = path
	for range saveTries {
		if m.c.draft, err = draftOfValue(ctx, conn, path, next); err != nil {
			return err
		}
		m.g.save(&m.c)
		if m.c.saved.ID == 0 && m.c.unmark != nil && !m.c.warned { // a script is told, too
			m.g.Notice(m.g.entry(&m.c).Command + ": the value of " + path + " cannot be kept for undo")
		}
		if err := m.c.draft.Verify(ctx, conn); m.c.saved.ID == 0 || !errors.Is(err, backup.ErrConflict) {
			return err
		}
	}
	return nil // the journal has one of the last values
}

// draftOfValue returns the change that gives a znode the value next, or deletes it if that is nil.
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
