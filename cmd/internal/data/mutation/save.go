package mutation

import (
	"context"
	"errors"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/journal"
)

// saveTries limits how often a change is read and saved again because other clients write its znodes. After
// that it is written without being saved: a busy client must not keep an operator out.
const saveTries = 8

var errBusy = errors.New("other clients change the znodes faster than they can be saved")

var errOnlyEphemerals = errors.New("ephemeral znodes cannot be restored")

// checkUndoable returns why save is going to fail, while the user can still say no.
func (g *Gate) checkUndoable(c *change) error {
	switch {
	case c.draft == nil:
		return nil
	case c.draft.Err() != nil:
		return c.draft.Err()
	case c.draft.Len() > 0:
		return g.Journal.CheckRoom(c.draft)
	case c.draft.HasEphemerals():
		return errOnlyEphemerals
	}
	return nil
}

// isDiskFull tells a journal that has stopped working from that of a service, which never had a folder.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG)
}

// save brings the journal up to date with the draft of c. If that fails, the command continues with a mark.
func (g *Gate) save(c *change) {
	if g.DryRun != nil {
		return
	}
	if c.draft != nil {
		err := g.store(c)
		if err == nil {
			return
		}
		if !c.warned && (g.onTerminal() || errors.Is(err, errBusy) || isDiskFull(err)) {
			g.Notice(g.entry(c).Command + ": this cannot be undone: " + err.Error())
			c.warned = true
		}
	}
	if c.unmark != nil {
		return
	}
	for _, side := range g.gates(c) {
		c.unmark = append(c.unmark, g.Journal.MarkUnsaved(side.Ensemble.Servers, g.entry(c).Command, c.valueOf))
	}
}

func (g *Gate) store(c *change) error {
	switch {
	case c.draft.Err() != nil:
		return c.draft.Err()
	case c.draft.Len() == 0 && c.draft.HasEphemerals():
		return errOnlyEphemerals
	case c.draft.Len() == 0:
		g.discard(c)
		return nil
	case c.saved.ID != 0:
		return g.Journal.Amend(c.saved, c.draft)
	}
	saved, err := g.Journal.Save(g.entry(c), c.draft)
	if err == nil {
		c.saved = saved
	}
	return err
}

func (g *Gate) entry(c *change) journal.Entry {
	e := journal.Entry{Command: strings.TrimSpace(g.Command + " " + c.subject), Ensemble: g.Ensemble.Servers}
	if c.source != nil {
		e.Context = g.Ensemble.Context
		e.Source = c.source.Ensemble.Servers
		e.SourceContext = c.source.Ensemble.Context
	}
	return e
}

// discard takes a change that has written nothing out of the journal.
func (g *Gate) discard(c *change) {
	if c.saved.ID != 0 {
		_ = g.Journal.Discard(c.saved.ID) // undo finds nothing to do in an entry that stays
	}
	for _, unmark := range c.unmark {
		unmark()
	}
	c.saved, c.unmark = journal.Entry{}, nil
}

// discardIfFailed is for changes that consist of one request.
func (g *Gate) discardIfFailed(c *change, err error) error {
	if err != nil && !errors.Is(err, ops.ErrOutcomeUnknown) {
		g.discard(c)
	}
	return err
}

// forgetKept takes the znodes that a deletion has kept out of the journal. Their changes would make undo refuse
// the others.
func (g *Gate) forgetKept(c *change, d *journal.Draft, err error) {
	kept, partial := errors.AsType[ops.Failures](err)
	if !partial {
		return
	}
	for _, k := range kept {
		d.CancelDeletion(k.Path)
	}
	g.save(c)
}

// scriptDraft returns the draft for a change of single znodes. Scripts make such changes in loops, where
// saving would cost an fsync each and push all other entries out of the journal.
func (g *Gate) scriptDraft() *journal.Draft {
	if !g.onTerminal() && !g.Typed {
		return nil
	}
	return &journal.Draft{}
}

// missingParents returns the znodes above path that do not exist, the nearest first.
func missingParents(ctx context.Context, conn *ops.Conn, path string) (missing []string) {
	for path = ops.Parent(path); len(path) > 1; path = ops.Parent(path) {
		if _, exists, err := conn.Exists(ctx, path); exists || err != nil {
			break
		}
		missing = append(missing, path)
	}
	return missing
}

// addParents adds the missing znodes above path, which a change creates.
func addParents(ctx context.Context, conn *ops.Conn, d *journal.Draft, below string) {
	for _, path := range missingParents(ctx, conn, below) {
		acl, err := conn.DefaultACL(ctx, path)
		if err != nil {
			return
		}
		d.Add(journal.Change{Path: path, New: &journal.State{ACL: acl}, Parent: true})
	}
}
