package doctor

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

const closeRecipe hints.Hint = "give its clients an identity and --default-acl, then close it with `zooctl acl set -r {path} ENTRY`"

// openRecipeRule reports world-writable locks, queues and other recipes below a restricted znode. It has no
// check function, because recipeACLChecker applies it during the tree scan.
var openRecipeRule = Rule{
	ID:        "open-recipe",
	Severity:  Warning,
	Looks:     "the ACLs of locks, queues and other recipes, and of the znodes above them",
	condition: "a recipe is open to every client below a znode that is not",
	Source:    programmersGuide + ", Access Control using ACLs: a child inherits nothing",
	hint:      closeRecipe,
}

// recipeACLChecker applies openRecipeRule. It reads ACLs in batches, and only for recipe znodes and their
// ancestors.
type recipeACLChecker struct {
	exam *examination
	conn *ops.Conn

	recipes          []recipeZnodes
	lastReportedPath string // path of the last recipe reported; recipes nested in it are skipped
}

// recipeZnodes lists a recipe's root path, followed by the children that are a fixed part of the recipe's
// layout.
type recipeZnodes []string

func (r *recipeACLChecker) add(ctx context.Context, z *znode) error {
	kinds := recipelayout.Recognize(z.children)
	if _, siblingKind := recipelayout.ParseSibling(z.path); len(kinds) == 0 && siblingKind == "" {
		return nil
	}

	znodes := recipeZnodes{z.path}
	for _, kind := range kinds {
		for _, name := range recipelayout.ParentZnodes(kind) {
			if slices.Contains(z.children, name) {
				znodes = append(znodes, ops.Join(z.path, name))
			}
		}
	}

	r.recipes = append(r.recipes, znodes)
	if len(r.recipes) < aclBatchSize {
		return nil
	}
	return r.flush(ctx)
}

func (r *recipeACLChecker) flush(ctx context.Context) error {
	acls, err := r.read(ctx)
	if err != nil {
		return err
	}

	for _, znodes := range r.recipes {
		if r.lastReportedPath != "" && zpath.IsDescendant(znodes[0], r.lastReportedPath) {
			continue
		}
		if what := openBelowRestricted(znodes, acls); what != "" {
			r.exam.addFinding(&openRecipeRule, znodes[0], what)
			r.lastReportedPath = znodes[0]
		}
	}

	r.recipes = r.recipes[:0]
	return nil
}

// read returns the ACLs of the batched recipe znodes and their ancestors.
func (r *recipeACLChecker) read(ctx context.Context) (map[string]ops.FoundACL, error) {
	acls := make(map[string]ops.FoundACL)
	var paths []string
	for _, znodes := range r.recipes {
		for _, path := range znodes {
			for _, listed := acls[path]; !listed; _, listed = acls[path] {
				acls[path] = ops.FoundACL{}
				paths = append(paths, path)
				path = ops.Parent(path)
			}
		}
	}

	found, err := r.conn.ACLs(ctx, paths)
	for i := range found {
		acls[paths[i]] = found[i]
	}
	return acls, err
}

// openBelowRestricted describes the first of znodes that every client can read and modify although an
// ancestor has a restricted ACL. It returns "" if there is none.
func openBelowRestricted(znodes recipeZnodes, acls map[string]ops.FoundACL) string {
	const use = wire.PermAll &^ wire.PermAdmin
	isOpen := func(path string) bool { return ops.WorldPerms(acls[path].ACL)&use == use }
	isRestricted := func(path string) bool {
		return (len(acls[path].ACL) > 0 && !isOpen(path)) || errors.Is(acls[path].Err, ops.ErrNoAuth)
	}

	for _, path := range znodes {
		for above := path; above != "/" && isOpen(path); {
			above = ops.Parent(above)
			if isRestricted(above) {
				return path + " is open to every client, and " + above + " is not"
			}
		}
	}
	return ""
}
