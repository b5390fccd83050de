package mutation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

// ChangeACLs edits the ACLs of the znodes at paths, and of their descendants if recursive is true. See
// [acl.Change].
func (g *Gate) ChangeACLs(paths []string, recursive bool, version int32, edit acl.Edit) (changed []acl.Changed, err error) {
	roots, err := mergePaths(paths, recursive)
	if err != nil {
		return nil, err
	}

	var selected []string
	var lists []acl.List
	var failures ops.Failures
	c := &change{subject: summarizePaths(roots), draft: &journal.Draft{}}
	c.refresh = func(ctx context.Context, conn *ops.Conn) (err error) {
		selected, failures = nil, nil
		c.draft = &journal.Draft{}
		lists, err = acl.Read(ctx, conn, roots, recursive, &failures)
		for _, l := range lists {
			selected = append(selected, l.Path)
			if next, err := edit(l.Entries); err == nil {
				recordACLChange(c.draft, l.Path, l.Entries, next)
			}
		}
		return err
	}

	err = g.Do(func(ctx context.Context, conn *ops.Conn) error {
		if err := c.refresh(ctx, conn); err != nil {
			return err
		}
		if err := checkStorable(ctx, conn, lists, edit); err != nil {
			return err
		}
		check := checkEditedACLs(ctx, conn, lists, version, edit)
		c.lockoutMessage = check.lockoutMessage()
		if len(failures) == 0 && len(lists) > 0 {
			selector.From(ctx).NameMisses()
		}
		return g.reportACLProblems(check)
	})
	if err != nil {
		return nil, err
	}

	c.promptDescription = fmt.Sprintf("changes the ACLs of %s (%s) in %s", elide.List(roots, maxPromptPaths), FormatZnodeCount(len(selected)), g.Ensemble)
	c.write = func(ctx context.Context, conn *ops.Conn) (err error) {
		known := keepLocksInUse(ctx, conn, restrictedRoots(roots, plannedChanges(lists, version, edit)))

		bar := g.newWriteProgressBar("changed", len(selected))
		changed, err = acl.Change(ctx, conn, selected, version, edit, bar)
		bar.Stop()

		if err := failures.AddAll(err); err != nil {
			if len(selected) > 1 {
				g.reportPartialProgress(ctx, c.subject, display.CountPhrase(countModified(changed), "ACL", "changed"), err)
			}
			// Override the default hint, which advises against retrying.
			if version == ops.Any && errors.Is(err, ops.ErrOutcomeUnknown) {
				return &failure.Failure{Op: g.Command, Err: err, Hint: "run the command again to finish; repeating an ACL change is safe"}
			}
			return err
		}

		c.draft = &journal.Draft{} // another client may have changed an ACL since it was saved
		for _, l := range changed {
			recordACLChange(c.draft, l.Path, l.Old, l.Entries)
		}
		g.saveUndo(c)
		g.warnIfRecipeUnprotected(ctx, conn, roots, recursive, changed, known)
		return failures.OrNil()
	}

	err = g.confirmAndApply(c)
	return changed, err
}

// countModified returns the number of ACLs that differ from their old entries.
func countModified(changed []acl.Changed) (n int) {
	for _, c := range changed {
		if !slices.Equal(c.Old, c.Entries) {
			n++
		}
	}
	return n
}

// checkStorable fails before the first write if the servers would alter one of the edited ACLs.
func checkStorable(ctx context.Context, conn *ops.Conn, lists []acl.List, edit acl.Edit) error {
	for _, l := range lists {
		if next, err := edit(l.Entries); err == nil && !slices.Equal(next, l.Entries) {
			if err := conn.CheckACL(ctx, next); err != nil {
				return &ops.Error{Op: "acl", Path: l.Path, Err: err}
			}
		}
	}
	return nil
}

// recordACLChange records an ACL change in the undo data, unless the ACL stays the same.
func recordACLChange(d *journal.Draft, path string, old, next []wire.ACL) {
	if !slices.Equal(old, next) {
		d.Add(journal.Change{Path: path, Old: &journal.State{ACL: old}, New: &journal.State{ACL: next}, OnlyACL: true})
	}
}
