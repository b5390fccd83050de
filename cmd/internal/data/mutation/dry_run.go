package mutation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// record runs the write of a change against the log of a dry run. It passes no guard, so it does not rely on Do for
// the context that keeps the write from the servers.
func (g *Gate) record(c *change) error {
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		err := c.write(dryrun.With(ctx, g.DryRun), conn)
		g.warnOfRecorded(ctx)
		return err
	})
}

// writeProgress is Progress for the writing, of which a dry run shows nothing.
func (g *Gate) writeProgress(phase string, total int) Bar {
	if g.DryRun != nil {
		return hiddenBar{}
	}
	return g.Progress(phase, total)
}

// warnOfRecorded checks the ACLs above the subtrees that a dry run has created or deleted.
func (g *Gate) warnOfRecorded(ctx context.Context) {
	for _, action := range []dryrun.Action{dryrun.Create, dryrun.Delete} {
		tops := make(map[*ops.Conn][]string)
		for w, session := range g.DryRun.All() {
			has := func(a dryrun.Action) bool { return g.DryRun.Has(dryrun.Write{Action: a, Path: ops.Parent(w.Path)}) }
			if conn, ok := session.(*ops.Conn); ok && w.Action == action && !has(action) && !has(dryrun.Change) { // which may open its ACL
				tops[conn] = append(tops[conn], w.Path)
			}
		}
		for conn, paths := range tops {
			g.warnOfClosedParents(ctx, conn, action, paths)
		}
	}
}

// warnOfClosedParents names a parent whose ACL does not let the session create or delete the znodes at paths. That is
// only a warning, since servers may be set to ignore ACLs.
func (g *Gate) warnOfClosedParents(ctx context.Context, conn *ops.Conn, action dryrun.Action, paths []string) {
	perm, letter := wire.PermCreate, "c"
	if action == dryrun.Delete {
		perm, letter = wire.PermDelete, "d"
	}
	set := make(map[string]bool)
	for _, path := range paths {
		set[ops.Parent(path)] = true
	}
	parents := slices.Sorted(maps.Keys(set))
	found, _ := conn.ACLs(ctx, parents) // a failure costs only the warning
	k := newACLCheck(conn)
	var closed []string
	for i, f := range found {
		if f.Err == nil && k.denies(ctx, f.ACL, perm) {
			closed = append(closed, parents[i])
		}
	}
	if len(closed) == 0 {
		return
	}
	where := closed[0]
	if len(closed) > 1 {
		where += fmt.Sprintf(" and %d more", len(closed)-1)
	}
	g.Notice(fmt.Sprintf("%s: this session lacks the permission %s on %s, so the servers would refuse to %s children there", g.Command, letter, where, action))
}

// denies reports whether the session is known to lack a permission under an ACL.
func (k *aclCheck) denies(ctx context.Context, entries []wire.ACL, perm wire.Perm) bool {
	mayBeOwn := func(e wire.ACL) bool {
		user, _, _ := strings.Cut(e.ID, ":")
		isUser := func(own wire.ACL) bool { return strings.HasPrefix(own.ID, user+":") }
		return e.Perms&perm != 0 && ((e.Scheme != "digest" && k.others == nil) || (backup.IsHidden(e) && slices.ContainsFunc(k.digests, isUser)))
	}
	return !k.permits(ctx, entries, perm) && !slices.ContainsFunc(entries, mayBeOwn)
}
