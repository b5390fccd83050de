package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// UndoOptions are the options of [Journal.Undo].
type UndoOptions struct {
	Source *ops.Conn // a session on [Entry.Source], if the entry has one
	DryRun bool
	// Part limits the undo to the subtrees that match a path or glob. The entry is then not marked as undone.
	Part string
	// OnRevert, if set, is called with the number of znodes each time some have been reverted. It may be
	// called concurrently.
	OnRevert func(znodes int)

	// MaxAdvance, OnMessage and OnCounters are passed to [backup.ImportOptions] for each recreated subtree.
	MaxAdvance int64
	OnMessage  func(string)
	OnCounters func(backup.CounterReport)
}

// Undo restores the znodes of an entry to their state before the command, and returns the steps it took. If
// any znode has been modified since, it changes nothing and returns a [ChangedError]. It also changes nothing if a
// parent is missing ([MissingParentsError]) or a password hash is unknown ([backup.ErrHidden]). After an interruption,
// call Undo again to resume. The undo is itself saved as an entry and can be undone.
//
// For a move between ensembles, Undo checks both ensembles for conflicts first. It deletes the znodes on one only
// after it has recreated them on the other.
//
// Writes compare only versions. Between the check for conflicts and the last write, Undo therefore misses a znode
// that is recreated with the same version, and a new ACL on a znode that it deletes.
func (j Journal) Undo(ctx context.Context, target *ops.Conn, id int, o UndoOptions) ([]Step, error) {
	if o.OnRevert == nil {
		o.OnRevert = func(int) {}
	}

	entry, changes, err := j.readEntry(id, true)
	if err != nil {
		return nil, err
	}
	if entry.Source != "" && o.Source == nil {
		return nil, fmt.Errorf("%s has also changed %s: UndoOptions.Source is missing", entry.Command, entry.Source)
	}

	j.carryCountersOfEarlierUndo(entry, changes)
	o.OnCounters = withoutUnusedCounters(o.OnCounters, changes)

	redo := &Draft{}
	ensembles := []*ensembleChanges{{conn: target, redo: redo}, {conn: o.Source, redo: redo.Source()}}
	for _, c := range changes {
		s := ensembles[0]
		if c.atSource && o.Source != nil {
			s = ensembles[1]
		}
		s.changes = append(s.changes, c)
	}
	for _, s := range ensembles {
		s.commandTime = entry.Time
		s.keptParents = parentsOfSequentials(s.changes)
	}

	if o.Part != "" {
		if err := selectPart(ctx, ensembles, o.Part); err != nil {
			return nil, err
		}
		if strings.HasPrefix(entry.Command, "mv ") && deletesMoreThanItRestores(ensembles) {
			return nil, errtext.New(ops.ErrBadArguments, "cannot undo '%s' only at the destination %s, because the moved znodes would be lost: specify their original path", entry.Command, pattern.Plain(o.Part))
		}
	}

	// If the command deleted znodes at the source, restore them before deleting their copies.
	if slices.ContainsFunc(ensembles[1].changes, func(c Change) bool { return c.New == nil }) {
		slices.Reverse(ensembles)
	}
	ensembles = slices.DeleteFunc(ensembles, func(s *ensembleChanges) bool { return len(s.changes) == 0 })

	steps, err := planEnsembles(ctx, ensembles, o)
	if err != nil {
		return nil, err
	}

	raisesCounters := slices.ContainsFunc(ensembles, func(s *ensembleChanges) bool { return len(s.recreated) > 0 })
	if len(steps) == 0 && raisesCounters && o.OnMessage != nil {
		o.OnMessage("the znodes exist again, so this undo only raises their counters")
	}
	if o.DryRun || (len(steps) == 0 && !raisesCounters) {
		return steps, nil
	}

	for i, s := range ensembles {
		if err := s.undo(ctx, i > 0, o); err != nil {
			return steps, err
		}
	}

	// Save the undo's own entry last. It marks the original as undone, and an interrupted undo must remain
	// repeatable.
	if redo.Err() != nil {
		redo = &Draft{}
	}

	entry.Command, entry.Undoes = fmt.Sprintf("undo %d", id), id
	entry.Terminal = "" // the undo may run on another terminal than the original command
	if o.Part != "" {
		entry.Command, entry.Undoes = entry.Command+" "+pattern.Plain(o.Part), 0
	}
	_, _ = j.Save(entry, redo) // best effort: the znodes are already restored
	return steps, nil
}

// planEnsembles plans the undo on each ensemble, checks that it is feasible, and returns all steps.
func planEnsembles(ctx context.Context, ensembles []*ensembleChanges, o UndoOptions) (steps []Step, err error) {
	var deleted []Change
	var missingParents error // reported only if the other ensemble has no obstacle
	for _, s := range ensembles {
		s.steps, err = planUndo(ctx, s.conn, s.changes)
		if _, ok := errors.AsType[*MissingParentsError](err); ok {
			missingParents = err
		} else if err != nil {
			return nil, err
		}
		steps, deleted = append(steps, s.steps...), append(deleted, deletions(s.changes)...)
	}
	if missingParents != nil {
		return nil, missingParents
	}

	carryCounters(statesToDelete(steps), deleted)
	for _, s := range ensembles {
		if s.recreated, err = s.findRecreated(ctx, s.steps); err != nil {
			return nil, err
		}
		if err := s.checkRestorable(ctx, o); err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// ensembleChanges holds the part of an entry that applies to one ensemble.
type ensembleChanges struct {
	conn    *ops.Conn
	changes []Change
	steps   []Step
	redo    *Draft // the undo's own changes, saved so that it can be undone in turn

	commandTime     time.Time
	existingParents []Change // the recreated ancestors of UndoOptions.Part, which need only their counters
	keptParents     []Change // see parentsOfSequentials
	recreated       []recreatedZnode
}

// checkRestorable fails, before anything is written, if restoring the counters would take more than o.MaxAdvance
// increments, or if the saved ACLs do not let the session recreate a subtree.
func (e *ensembleChanges) checkRestorable(ctx context.Context, o UndoOptions) error {
	check := UndoOptions{DryRun: true, MaxAdvance: o.MaxAdvance}
	if o.DryRun { // a real run reports the counters when it restores them
		check.OnCounters = o.OnCounters
	}

	for _, z := range e.recreated {
		if err := z.raiseCounters(ctx, e.conn, check); err != nil {
			return err
		}
	}

	for _, tree := range subtreesOf(e.steps) {
		if !tree.hasCounters() && (len(tree) == 1 || !tree.isRestricted()) {
			continue
		}
		tree, _ := tree.withRelaxedParents(ctx, e.conn)
		if _, err := backup.NewPlan(ctx, e.conn, tree, backup.ImportOptions{MaxAdvance: check.MaxAdvance, OnCounters: check.OnCounters}); err != nil {
			return err
		}
	}
	return nil
}

// undo executes e.steps. It plans them again first if stale is true, and after a lost reply.
func (e *ensembleChanges) undo(ctx context.Context, stale bool, o UndoOptions) error {
	for _, step := range e.steps {
		e.redo.Add(Change{Path: step.Path, Old: step.current, New: step.desired, OnlyACL: step.onlyACL})
	}

	left := e.steps
	return ops.Retry(ctx, ops.Unanswered, func() (err error) {
		if stale {
			if left, err = planUndo(ctx, e.conn, e.changes); err != nil {
				return err
			}
			if e.recreated, err = e.findRecreated(ctx, left); err != nil {
				return err
			}
		}
		stale = true
		return applySteps(ctx, e.conn, left, e.recreated, o)
	})
}

// maxSharedSubtree is the number of znodes above which a subtree is restored faster by an import of its own.
const maxSharedSubtree = 1000

// applySteps executes steps. Deletions come first, children before parents.
func applySteps(ctx context.Context, c *ops.Conn, steps []Step, recreated []recreatedZnode, o UndoOptions) error {
	if err := checkKeptParents(ctx, c, recreated, o); err != nil {
		return err
	}
	if err := ensureParentAccess(ctx, c, steps); err != nil {
		return err
	}

	var writes []wire.MultiOp
	for _, s := range slices.Backward(steps) {
		if s.hasPlaceholder {
			writes = append(writes, ops.DeleteOp(ops.Join(s.Path, recipelayout.Placeholder), ops.Any))
		}
		if s.desired == nil {
			writes = append(writes, ops.DeleteOp(s.Path, s.current.stat.Version))
		}
	}

	// Simple subtrees share transactions, because an import of each would take several round trips.
	var trees []subtree
	all := subtreesOf(steps)
	for _, tree := range all {
		isOneOfManySmall := len(all) > 1 && len(tree) <= maxSharedSubtree && !tree.isRestricted()
		if tree.hasCounters() || (len(tree) > 1 && !isOneOfManySmall) {
			trees = append(trees, tree)
			continue
		}
		for _, z := range tree {
			writes = append(writes, ops.CreateOp(z.Path, z.desired.Data, ops.CreateOptions{ACL: z.desired.ACL, NullData: true}))
		}
	}

	if err := commit(ctx, c, writes, o.OnRevert); err != nil {
		return err
	}
	for _, tree := range trees {
		if err := restoreRelaxed(ctx, c, tree, o); err != nil {
			return err
		}
	}

	var counterErr error // a counter that cannot be raised must not keep the values from being restored
	for _, z := range recreated {
		counterErr = cmp.Or(counterErr, z.raiseCounters(ctx, c, o))
	}

	updates := slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return s.current == nil || s.desired == nil })
	return cmp.Or(revertUpdates(ctx, c, updates, o.OnRevert), counterErr)
}

// subtree adapts a list of create steps to [backup.Tree].
type subtree []Step

// subtreesOf groups the create steps into subtrees. steps must be sorted depth-first.
func subtreesOf(steps []Step) []subtree {
	var trees []subtree
	for _, s := range steps {
		switch last := len(trees) - 1; {
		case s.current != nil:
		case last >= 0 && zpath.IsDescendant(s.Path, trees[last].Root()):
			trees[last] = append(trees[last], s)
		default:
			trees = append(trees, subtree{s})
		}
	}
	return trees
}

func (s subtree) hasCounters() bool {
	return slices.ContainsFunc(s, func(z Step) bool { return z.desired.counters != backup.Counters{} })
}

// Root returns the path of the first znode.
func (s subtree) Root() string { return s[0].Path }

// Nodes yields the znodes.
func (s subtree) Nodes(context.Context) iter.Seq2[backup.Node, error] {
	return func(yield func(backup.Node, error) bool) {
		for _, z := range s {
			if !yield(backup.Node{Path: z.Path, Data: z.desired.Data, ACL: z.desired.ACL, Null: z.desired.Data == nil, Counters: z.desired.counters}, nil) {
				return
			}
		}
	}
}

// restoreSubtree recreates a subtree. It uses an import, which never gives other clients more access than the final
// ACLs do.
func restoreSubtree(ctx context.Context, c *ops.Conn, tree subtree, o UndoOptions) error {
	if _, err := c.Stat(ctx, ops.Parent(tree.Root())); err != nil {
		return err // an import would create the parent, and the journal does not know its ACL
	}
	p, err := backup.NewPlan(ctx, c, tree, backup.ImportOptions{MaxAdvance: o.MaxAdvance, OnMessage: o.OnMessage, OnCounters: o.OnCounters})
	if err != nil {
		return err
	}
	err = p.Run(ctx)
	created, _ := p.Written()
	o.OnRevert(created)
	return err
}

// revertUpdates restores the ACLs and data of existing znodes. The ACL is set first, because the current ACL
// might expose the old data to more clients. Until the data is written, the ACL also includes the session's
// identities, as in an import.
func revertUpdates(ctx context.Context, c *ops.Conn, steps []Step, onRevert func(int)) error {
	acls, versions := make([][]wire.ACL, len(steps)), make([]int32, len(steps))
	rewritten := make([]bool, len(steps))
	var writes []wire.MultiOp
	for i, s := range steps {
		acls[i], versions[i] = s.current.ACL, s.current.stat.Aversion
		rewritten[i] = !s.current.hasSameData(s.desired)
		if rewritten[i] {
			writes = append(writes, ops.SetOp(s.Path, s.desired.Data, s.current.stat.Version))
		}
	}

	setACLs := func(own []wire.ACL) error {
		return await.ForEach(ctx, len(steps), func(ctx context.Context, i int) error {
			s, next := steps[i], steps[i].desired.ACL
			if rewritten[i] {
				next = backup.Temporary(own, next)
			}
			if backup.SameACL(acls[i], s.desired.ACL) || backup.SameACL(acls[i], next) {
				return nil
			}

			stat, err := c.SetACL(ctx, s.Path, next, versions[i])
			acls[i], versions[i] = next, stat.Aversion
			if s.onlyACL && (errors.Is(err, ops.ErrNoNode) || (s.current.isEphemeral() && errors.Is(err, ops.ErrBadVersion))) {
				return nil // deleted or recreated since it was read
			}
			if err == nil && !rewritten[i] {
				onRevert(1)
			}
			return err
		})
	}

	if err := setACLs(c.Identities()); err != nil {
		return err
	}
	if err := commit(ctx, c, writes, onRevert); err != nil {
		return err
	}
	return setACLs(nil)
}

// commit applies writes in as few transactions as the servers accept.
func commit(ctx context.Context, c *ops.Conn, writes []wire.MultiOp, onCommit func(writes int)) error {
	for _, batch := range c.Batches(writes) {
		if err := c.Commit(ctx, batch); err != nil {
			return err
		}
		onCommit(len(batch))
	}
	return nil
}
