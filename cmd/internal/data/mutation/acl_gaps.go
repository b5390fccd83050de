package mutation

import (
	"context"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/acl"
	"github.com/zooctl/zooctl/ops/wire"
)

const keepACL hints.Hint = "if a lock has created {path}, it is a container znode, and the servers delete it and its ACL when it has no children: run `zooctl create {keeper} --default-acl parent` to prevent that; do this only for a lock, because other libraries count that child as a member of a barrier, group, semaphore or queue"

// warnIfRecipeUnprotected warns when a newly restricted ACL on one of roots does not fully protect a recipe. The znode may
// be a container that is deleted together with its ACL, or the recipe's children or sibling znodes may still
// be unrestricted.
func (g *Gate) warnIfRecipeUnprotected(ctx context.Context, conn *ops.Conn, roots []string, recursive bool, changed []acl.Changed) {
	search := containerDetector{conn: conn, readsLeft: maxContainerReads}
	for _, c := range changed {
		if search.readsLeft == 0 || ops.WorldPerms(c.Entries) == wire.PermAll || !slices.Contains(roots, c.Path) {
			continue
		}
		if search.looksLikeContainer(ctx, c.Path) {
			g.Notice(keepACL.With(c.Path, ops.Join(c.Path, recipelayout.Placeholder)))
		}
		if !recursive && ops.WorldPerms(c.Old) == wire.PermAll && hasRecipeChildren(ctx, conn, c.Path) {
			g.Warn(fmt.Sprintf("the znodes below %s keep their ACLs, so every client may still use the recipe: add -r", c.Path))
		}
		for _, path := range unrestrictedSiblings(ctx, conn, c.Path) {
			g.Notice(fmt.Sprintf("%s belongs to the recipe at %s, and is still open to every client: set its ACL too", path, c.Path))
		}
	}
}

// unrestrictedSiblings returns the sibling znodes of the recipe at path that grant everyone all permissions.
func unrestrictedSiblings(ctx context.Context, conn *ops.Conn, path string) (open []string) {
	if path == "/" {
		return nil
	}
	siblings := recipelayout.Siblings(path)
	found, _ := conn.ACLs(ctx, siblings) // best effort: only a warning depends on it
	for i, f := range found {
		if f.Err == nil && ops.WorldPerms(f.ACL) == wire.PermAll {
			open = append(open, siblings[i])
		}
	}
	return open
}

// hasRecipeChildren reports whether path is a recipe that keeps its state under fixed child znodes, which
// have their own ACLs.
func hasRecipeChildren(ctx context.Context, conn *ops.Conn, path string) bool {
	stat, err := conn.Stat(ctx, path)
	if err != nil || stat.NumChildren > maxChildrenToList {
		return false
	}
	names, _, _ := conn.Children(ctx, path) // best effort: the new ACL may forbid listing
	return slices.ContainsFunc(recipelayout.Recognize(names), func(kind recipelayout.Kind) bool {
		return slices.ContainsFunc(recipelayout.ParentZnodes(kind), func(parentName string) bool { return slices.Contains(names, parentName) })
	})
}

// Limits on the reads made only to produce warnings.
const (
	maxContainerReads = 100
	maxChildrenToList = 1000 // znodes with more children are skipped, since the reply might be too large
)

// containerDetector guesses from its contents whether a znode is a container created by a lock. Servers report
// containers and persistent znodes identically.
type containerDetector struct {
	conn         *ops.Conn
	readsLeft    int
	recipesFound int // number of znodes found in use by a recipe
}

// looksLikeContainer reports whether a znode looks like a lock's container: it has had children and contains only
// locks.
func (d *containerDetector) looksLikeContainer(ctx context.Context, path string) bool {
	if d.readsLeft == 0 {
		return true // out of reads, and every znode so far belonged to a lock
	}
	d.readsLeft--
	stat, err := d.conn.Stat(ctx, path)
	if err != nil || stat.Cversion == 0 || stat.NumChildren > maxChildrenToList || path == "/" {
		return false
	}
	names, _, err := d.conn.Children(ctx, path)
	if err != nil || slices.Contains(names, recipelayout.Placeholder) {
		return false
	}
	if kinds := recipelayout.Recognize(names); len(kinds) > 0 {
		d.recipesFound++
		return len(kinds) == 1 && slices.Contains([]recipelayout.Kind{recipelayout.Lock, recipelayout.Election, recipelayout.Semaphore}, kinds[0])
	}
	isPermanent := func(name string) bool { return !d.looksLikeContainer(ctx, ops.Join(path, name)) }
	return stat.DataLength == 0 && !slices.ContainsFunc(names, isPermanent)
}
