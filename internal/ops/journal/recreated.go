package journal

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// recreatedZnode is a deleted znode that exists again, with lower counters than it had. Live clients routinely
// recreate their parents, and an interrupted undo leaves such znodes too. Unless the counters are raised, new
// sequential children sort before the restored ones and eventually collide with them.
type recreatedZnode struct {
	Change

	required bool // clients would misbehave without the counters, so failing to raise them is an error
	wasKept  bool // the command did not delete the znode itself
}

// findRecreated returns the deleted znodes that exist again and need their counters raised, such as a parent that
// a client recreated during a recursive delete. No undo step creates such a znode, so no step restores its
// counters either. A znode is returned if its version or its sequence counter would still be below the saved value
// after the given steps have restored its children.
//
// The result also includes the parents that were deleted and recreated after the command, such as the container of a
// queue that the command has emptied.
func (e *ensembleChanges) findRecreated(ctx context.Context, steps []Step) ([]recreatedZnode, error) {
	toCreate := make(map[string]bool)
	newChildren := make(map[string]int64)
	hasSequential := make(map[string]bool)
	for _, step := range steps {
		if step.current == nil {
			toCreate[step.Path] = true
			newChildren[ops.Parent(step.Path)]++
		}
	}

	var candidates []Change
	var paths []string
	for _, c := range deletions(slices.Concat(e.changes, e.existingParents)) {
		if sequence.HasSuffix(c.Path) {
			hasSequential[ops.Parent(c.Path)] = true
		}
		if !toCreate[c.Path] && c.Old.counters != (backup.Counters{}) {
			candidates, paths = append(candidates, c), append(paths, c.Path)
		}
	}

	wasKept := make(map[string]bool)
	for _, c := range e.keptParents {
		if hasSequential[c.Path] { // a partial undo may not concern this parent
			wasKept[c.Path] = true
			candidates, paths = append(candidates, c), append(paths, c.Path)
		}
	}

	found, err := e.conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	var behind []recreatedZnode
	for i, f := range found {
		// A parent from before the command still has its counter. If that is low, a client has chosen the numbers itself.
		if wasKept[paths[i]] && f.Stat.Ctime <= e.commandTime.UnixMilli() {
			continue
		}

		c, want := candidates[i], candidates[i].Old.counters
		if f.Err == nil && (sequence.Next(f.Stat)+newChildren[c.Path] < want.Sequence || int64(uint32(f.Stat.Version)) < want.Version) {
			behind = append(behind, recreatedZnode{c, hasSequential[c.Path] || want.Version > 0, wasKept[c.Path]})
		}
	}
	return behind, err
}

// parentsOfSequentials returns the znodes that a command has kept while it deleted sequential children of theirs. The
// journal has no state for them, so Old holds only the sequence counter that the children's names imply.
func parentsOfSequentials(changes []Change) (parents []Change) {
	deleted := deletions(changes)
	next := make(map[string]int64)
	for _, c := range deleted {
		if n := sequence.NextAfterName(c.Path); n > 0 {
			parent := ops.Parent(c.Path)
			next[parent] = max(next[parent], n)
		}
	}
	for _, c := range deleted {
		delete(next, c.Path)
	}

	for _, path := range slices.Sorted(maps.Keys(next)) {
		old := &State{Data: []byte{}, counters: backup.Counters{Sequence: next[path]}}
		parents = append(parents, Change{Path: path, Old: old})
	}
	return parents
}

// checkKeptParents fails if the session may not raise the counter of a kept parent, which takes deletions of children.
// The restored children would then block new ones.
func checkKeptParents(ctx context.Context, c *ops.Conn, recreated []recreatedZnode, o UndoOptions) error {
	var probes []Step
	for _, z := range recreated {
		if z.wasKept && o.MaxAdvance >= 0 {
			probes = append(probes, Step{Action: "delete", Path: ops.Join(z.Path, "zooctl-advance"), current: &State{}})
		}
	}
	if len(probes) == 0 {
		return nil
	}

	err := ensureParentAccess(ctx, c, probes)
	if denied, ok := errors.AsType[*ops.Error](err); ok && errors.Is(err, ops.ErrNoAuth) {
		return errtext.New(backup.ErrCounters, "cannot raise the sequence counter of the recreated %s without the delete permission on it; nothing was changed", denied.Path)
	}
	return err
}

// raiseCounters imports the znode onto itself, which advances its counters and never lowers them. With
// o.DryRun, it only checks that o.MaxAdvance allows this.
func (z recreatedZnode) raiseCounters(ctx context.Context, c *ops.Conn, o UndoOptions) error {
	opts := backup.ImportOptions{KeepExisting: true, Ignore: backup.Ignore{ACL: true}, MaxAdvance: o.MaxAdvance, OnMessage: o.OnMessage, OnCounters: o.OnCounters}
	var lost error
	if z.required && o.MaxAdvance >= 0 {
		opts.OnCounters = func(r backup.CounterReport) {
			switch {
			case len(r.Skipped) > 0:
				lost = errtext.New(backup.ErrCounters, "sequence numbers may repeat at %s: --max-advance %d advances its counter", z.Path, r.Needed)
			case len(r.Refused) > 0:
				lost = errtext.New(backup.ErrCounters, "%s: %v", z.Path, r.Refused[0].Err)
			case o.OnCounters != nil:
				o.OnCounters(r)
			}
		}
	}

	plan, err := backup.NewPlan(ctx, c, subtree{{Path: z.Path, desired: z.Old}}, opts)
	if err == nil && !o.DryRun && plan.Counts()[backup.Keep] == 1 { // otherwise it has been deleted again
		err = plan.Run(ctx)
	}
	return cmp.Or(err, lost)
}
