package mutation

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/ops/lockout"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops"
)

// recordDryRun runs c.write so that its writes are recorded in g.DryRun instead of being sent. A dry run
// skips the safeguards, so this function attaches the log to the context itself and does not rely on g.Do for
// that.
func (g *Gate) recordDryRun(c *change) error {
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		err := c.write(dryrun.With(ctx, g.DryRun), conn)
		g.checkDryRunPermissions(ctx, c.pathsWithNewACL)
		return err
	})
}

// newWriteProgressBar returns the progress bar for a write phase. The bar is hidden in a dry run.
func (g *Gate) newWriteProgressBar(phase string, total int) Bar {
	if g.DryRun != nil {
		return hiddenBar{}
	}
	return g.Progress(phase, total)
}

// checkDryRunPermissions warns if the session lacks the permission for a create or delete recorded in
// g.DryRun. It skips parents that the dry run creates and those in pathsWithNewACL, because their current ACL
// would not apply.
func (g *Gate) checkDryRunPermissions(ctx context.Context, pathsWithNewACL map[string]bool) {
	for _, action := range []dryrun.Action{dryrun.Create, dryrun.Delete} {
		written := make(map[*ops.Conn][]string)
		for w, session := range g.DryRun.All() {
			parent := ops.Parent(w.Path)
			isNew := action == dryrun.Create && g.DryRun.Has(dryrun.Write{Action: action, Path: parent})
			if conn, ok := session.(*ops.Conn); ok && w.Action == action && !isNew && !pathsWithNewACL[parent] {
				written[conn] = append(written[conn], w.Path)
			}
		}
		for conn, paths := range written {
			g.warnOfRestrictedParents(ctx, conn, action, paths)
		}
	}
}

// checkUndoPermissions checks the parent ACL of each znode that an undo would create or delete. It skips the
// parents that the undo itself restores or deletes.
func (g *Gate) checkUndoPermissions(ctx context.Context, conn *ops.Conn, steps []journal.Step) {
	hasStep := make(map[string]bool)
	paths := make(map[string][]string) // by action
	for _, s := range steps {
		hasStep[s.Path] = true
		if !hasStep[ops.Parent(s.Path)] {
			paths[s.Action] = append(paths[s.Action], s.Path)
		}
	}
	g.warnOfRestrictedParents(ctx, conn, dryrun.Create, paths["create"])
	g.warnOfRestrictedParents(ctx, conn, dryrun.Delete, paths["delete"])
}

// warnOfRestrictedParents warns if a parent's ACL does not let the session create or delete the znodes at
// paths. This is not an error, because servers can be configured to skip ACL checks.
func (g *Gate) warnOfRestrictedParents(ctx context.Context, conn *ops.Conn, action dryrun.Action, paths []string) {
	perm, name := wire.PermCreate, "c (create)"
	if action == dryrun.Delete {
		perm, name = wire.PermDelete, "d (delete)"
	}

	set := make(map[string]bool)
	for _, path := range paths {
		set[ops.Parent(path)] = true
	}
	parents := slices.Sorted(maps.Keys(set))

	found, _ := conn.ACLs(ctx, parents) // best effort: only a warning depends on it
	session := lockout.NewSession(conn)
	var restricted []string
	for i, f := range found {
		if f.Err == nil && session.Lacks(ctx, f.ACL, perm) {
			restricted = append(restricted, parents[i])
		}
	}
	if len(restricted) == 0 {
		return
	}

	where := restricted[0]
	if len(restricted) > 1 {
		where += fmt.Sprintf(" and %d more", len(restricted)-1)
	}
	g.Notice(fmt.Sprintf("%s: this session lacks the permission %s on %s, so the servers would refuse to %s children there", g.Command, name, where, action))
}
