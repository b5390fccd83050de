package journal

import (
	"cmp"
	"context"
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
}

// findRecreated returns the deleted znodes that exist again and need their counters raised, such as a parent that
// a client recreated during a recursive delete. No undo step creates such a znode, so no step restores its
// counters either. A znode is returned if its version or its sequence counter would still be below the saved value
// after the given steps have restored its children.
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

	found, err := e.conn.ReadAll(ctx, paths, ops.Want{Stat: true})
	var behind []recreatedZnode
	for i, f := range found {
		c, want := candidates[i], candidates[i].Old.counters
		if f.Err == nil && (sequence.Next(f.Stat)+newChildren[c.Path] < want.Sequence || int64(uint32(f.Stat.Version)) < want.Version) {
			behind = append(behind, recreatedZnode{c, hasSequential[c.Path] || want.Version > 0})
		}
	}
	return behind, err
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
