package znode

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// addSyncFlag registers --sync, which makes the server catch up with the leader before the command reads.
func addSyncFlag(cmd *cobra.Command) {
	cmd.Flags().Bool("sync", false, "sync the server with the leader before reading")
}

func syncIfRequested(ctx context.Context, cmd *cobra.Command, conn *ops.Conn) error {
	if asked, _ := cmd.Flags().GetBool("sync"); !asked { // false also if the command lacks the flag
		return nil
	}
	return conn.Sync(ctx, "/")
}

// withExpandedPaths expands the globs in args and calls f with the resulting paths on the command's session.
// Per-znode failures from the expansion and from f are reported together.
func withExpandedPaths(a *cli.App, cmd *cobra.Command, args []string, f func(ctx context.Context, conn *ops.Conn, paths []string) error) error {
	return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		if err := syncIfRequested(ctx, cmd, conn); err != nil {
			return err
		}
		if a.IO.Terminal && display.IsText(a.IO.Output) && spec.OnlyReads(cmd) {
			ctx = zpath.WithOrder(ctx, children.Compare)
		}

		paths, failures, err := visibleMatches(ctx, conn, patternsOf(a, args))
		if err != nil {
			return err
		}

		err = f(ctx, conn, paths)
		if partial, ok := errors.AsType[ops.Failures](err); ok || err == nil {
			for _, f := range partial {
				if !isDeletedMatch(a.Shell.Paths(args), f.Path, f) { // ignore a glob match that has since been deleted
					failures = append(failures, f)
				}
			}
			return failures.OrNil()
		}
		return err
	})
}

// visibleMatches expands globs like [find.Matches]. It omits the placeholder znodes that zooctl creates to
// keep a container from being deleted, unless a pattern asks for them explicitly.
func visibleMatches(ctx context.Context, conn *ops.Conn, patterns []string) (paths []string, failures ops.Failures, err error) {
	for _, text := range patterns {
		found, unread, err := find.Matches(ctx, conn, []string{text})
		if err != nil {
			return nil, nil, err
		}
		found = recipelayout.WithoutPlaceholders(found, text)
		if len(found) == 0 {
			found = []string{pattern.Plain(text)}
		}
		if order := zpath.OrderOf(ctx); order != nil {
			sortPaths(found, order)
		}
		paths, failures = append(paths, found...), append(failures, unread...)
	}
	return paths, failures, nil
}

// sortPaths sorts paths by comparing their components with order.
func sortPaths(paths []string, order func(x, y string) int) {
	slices.SortFunc(paths, func(x, y string) int { return slices.CompareFunc(strings.Split(x, "/"), strings.Split(y, "/"), order) })
}

// hasPattern reports whether any of args was expanded as a glob. paths is the result of the expansion.
func hasPattern(a *cli.App, args, paths []string) bool {
	return !slices.Equal(a.Shell.Paths(args), paths)
}

// isList reports whether the output should be a list. That is the case for several paths, and for a glob even
// if it has only one match.
func isList(a *cli.App, args, paths []string) bool {
	return len(paths) > 1 || hasPattern(a, args, paths)
}

// withoutRoots omits the roots of the subtrees.
func withoutRoots(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		for v, err := range visits {
			if (v.Depth > 0 || err != nil) && !yield(v, err) {
				return
			}
		}
	}
}

// childrenOrLeaf is like [withoutRoots] but yields a root that has no children, as ls(1) lists a plain file.
func childrenOrLeaf(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		var root *ops.Visit // held back until it is known to have no children
		for v, err := range visits {
			if root != nil && err == nil && v.Depth == 0 && !yield(*root, nil) {
				return
			}
			root = nil
			switch {
			case err != nil || v.Depth > 0:
				if !yield(v, err) {
					return
				}
			case v.Err == nil:
				root = new(v)
			}
		}
		if root != nil {
			yield(*root, nil)
		}
	}
}

// childrenWithLeafNotice is like [withoutRoots] but prints a notice if it drops a childless root, which terminal
// output would have listed.
func childrenWithLeafNotice(a *cli.App, visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		leaf := ""
		for v, err := range childrenOrLeaf(visits) {
			if err == nil && v.Depth == 0 {
				leaf = v.Path
			} else if !yield(v, err) {
				return
			}
		}
		if leaf != "" {
			a.IO.Notice("ls: matches without children, such as " + leaf + ", are left out; -d lists the matches themselves")
		}
	}
}

// addHumanReadableFlag registers --human-readable. -h is an alias for it unless -h is the last argument.
func addHumanReadableFlag(cmd *cobra.Command, p *bool) {
	cmd.Flags().BoolVar(p, "human-readable", false, "print sizes with units, even when output is piped (alias: -h, if placed before PATH)")
}

// visitsToEntries converts visits to the rows of a listing.
func visitsToEntries(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Entry, error] {
	return func(yield func(ops.Entry, error) bool) {
		for v, err := range visits {
			e := ops.Entry{Path: v.Path, Name: ops.Base(v.Path)}
			if v.Stat != (ops.Stat{}) {
				stat := v.Stat // copy it: &v.Stat would make v escape to the heap for every row
				e.Stat = &stat
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// limitRows yields the first n rows, or all rows if n is 0.
func limitRows[T any](n int, rows iter.Seq2[T, error]) iter.Seq2[T, error] {
	if n == 0 {
		return rows
	}
	return func(yield func(T, error) bool) {
		left := n
		for v, err := range rows {
			left--
			if !yield(v, err) || left == 0 {
				return
			}
		}
	}
}

// rowsOrFailures yields rows. If there are none, it yields any failures instead, because empty output would
// wrongly suggest that nothing exists.
func rowsOrFailures[T any](rows iter.Seq2[T, error], failures *ops.Failures) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		empty := true
		for v, err := range rows {
			empty = false
			if !yield(v, err) {
				return
			}
		}
		if empty && len(*failures) > 0 {
			var none T
			yield(none, *failures)
		}
	}
}

// isDeletedMatch reports whether err is ErrNoNode for a path that the user did not give literally in paths.
// Such a znode was found by a glob or a tree walk and has since been deleted.
func isDeletedMatch(paths []string, path string, err error) bool {
	return errors.Is(err, ops.ErrNoNode) && !slices.Contains(paths, path)
}

// hasResult reports whether err is nil or a partial failure, so that the command still has a result to print.
func hasResult(err error) bool {
	_, partial := errors.AsType[ops.Failures](err)
	return err == nil || partial
}
