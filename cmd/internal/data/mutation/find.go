package mutation

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// DeleteFound implements find --delete. It searches the subtrees selected by patterns, deletes the znodes
// that match filter and returns their number. A znode that changed after it was selected is kept, because it
// may no longer match. If the filter selects subtrees, each is deleted or kept as a whole.
func (g *Gate) DeleteFound(patterns []string, filter *find.Filter, noPreserveRoot bool) (deleted int, err error) {
	var targets []ops.Entry
	var failures ops.Failures
	typed := pattern.PlainAll(patterns)
	c := &change{subject: summarizePaths(typed) + " --delete", draft: &journal.Draft{}}

	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		targets, failures, err = g.selectForDeletion(ctx, conn, patterns, filter, noPreserveRoot)
		if err != nil || filter.SelectsSubtrees() {
			return err
		}
		_, err = c.draft.AddDeletions(ctx, conn, entryPaths(targets))
		return err
	})
	if err != nil || len(targets) == 0 {
		return 0, cmp.Or(err, failures.OrNil())
	}

	if filter.SelectsSubtrees() {
		return g.deleteIdle(c.subject, entryPaths(targets), filter, failures)
	}

	c.alwaysConfirm = true
	c.promptDescription = fmt.Sprintf("--delete deletes the matches in %s (%s) from %s", elide.List(typed, maxPromptPaths), FormatZnodeCount(len(targets)), g.Ensemble)
	c.write = func(ctx context.Context, conn *ops.Conn) (err error) {
		bar := g.Progress("deleted", len(targets))
		deleted, err = conn.DeleteUnchanged(ctx, targets, ops.RemoveOptions{Progress: bar})
		bar.Stop()

		if display.Aborted(err) && deleted > 0 {
			g.reportPartialProgress(ctx, c.subject, display.CountPhrase(deleted, "znode", "deleted"), err)
		}
		g.forgetUndeleted(c, c.draft, err)
		if err = failures.AddAll(err); err == nil {
			g.reportPartialDeletion(c.subject, deleted, failures)
		}
		return err
	}

	err = g.confirmAndApply(c)
	return deleted, cmp.Or(err, failures.OrNil())
}

// selectForDeletion searches the subtrees selected by patterns and returns the deletable znodes that match
// filter.
func (g *Gate) selectForDeletion(ctx context.Context, conn *ops.Conn, patterns []string, filter *find.Filter, noPreserveRoot bool) ([]ops.Entry, ops.Failures, error) {
	roots, failures, err := find.Matches(ctx, conn, patterns)
	if err == nil && filter.SelectsAll() && !noPreserveRoot {
		err = rejectMatchAll(patterns, roots)
	}
	if err == nil {
		// With --idle, a root below another root adds a level to judge, so only the matches are merged.
		roots, err = mergePaths(recipelayout.WithoutPlaceholders(roots, patterns...), !filter.SelectsSubtrees())
	}
	if err != nil {
		return nil, nil, err
	}

	targets, err := collectDeletable(conn, filter.Find(ctx, conn, roots, ops.ScanOptions{Stat: true, HidePlaceholders: true}, &failures))
	if err == nil && filter.SparesEphemerals() {
		targets = g.withoutZnodesInUse(targets, literalPaths(patterns))
	}
	if err != nil || !filter.SelectsSubtrees() {
		return targets, failures, err
	}

	outermost, err := mergePaths(entryPaths(targets), true)
	targets = targets[:len(outermost)]
	for i, path := range outermost {
		targets[i] = ops.Entry{Path: path}
	}
	return targets, failures, err
}

// withoutZnodesInUse removes the ephemeral znodes and their ancestors from targets. It leaves an ephemeral znode that
// the user has named, as one does to break a stale lock.
func (g *Gate) withoutZnodesInUse(targets []ops.Entry, isNamed map[string]bool) []ops.Entry {
	var ephemerals []string
	inUse := make(map[string]bool)
	for _, e := range targets {
		if e.Stat == nil || e.Stat.EphemeralOwner == 0 || isNamed[e.Path] {
			continue
		}

		ephemerals = append(ephemerals, e.Path)
		for path := e.Path; !inUse[path]; path = ops.Parent(path) {
			inUse[path] = true
		}
	}

	if len(ephemerals) > 0 {
		g.Notice("--delete keeps " + zpath.Summarize(ephemerals) + ", because running clients own ephemeral znodes; --ephemeral selects them, which breaks held locks")
	}
	return slices.DeleteFunc(targets, func(e ops.Entry) bool { return inUse[e.Path] })
}

// collectDeletable collects the found znodes, except for the root and ZooKeeper's internal znodes.
func collectDeletable(conn *ops.Conn, found iter.Seq2[ops.Visit, error]) ([]ops.Entry, error) {
	var all []ops.Entry
	for v, err := range found {
		switch {
		case err != nil:
			return nil, err
		case v.Path == "/" || conn.IsInternal(v.Path):
		case v.Err != nil:
			all = append(all, ops.Entry{Path: v.Path})
		default:
			all = append(all, ops.Entry{Path: v.Path, Stat: new(v.Stat)})
		}
	}
	return all, nil
}
