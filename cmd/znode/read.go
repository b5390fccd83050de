package znode

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
)

// addSync gives cmd the flag that [syncIfAsked] obeys.
func addSync(cmd *cobra.Command) {
	cmd.Flags().Bool("sync", false, "let the server catch up with the leader first")
}

func syncIfAsked(ctx context.Context, cmd *cobra.Command, conn *ops.Conn) error {
	if asked, _ := cmd.Flags().GetBool("sync"); !asked { // false also if the command lacks the flag
		return nil
	}
	return conn.Sync(ctx, "/")
}

// read runs f on the ZooKeeper session of the line with the znodes that args name. What f and the
// patterns among args could not read is reported together.
func read(a *cli.App, cmd *cobra.Command, args []string, f func(ctx context.Context, conn *ops.Conn, paths []string) error) error {
	return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		if err := syncIfAsked(ctx, cmd, conn); err != nil {
			return err
		}
		if a.Terminal && (a.Output == "text" || a.Output == "wide") && spec.OnlyReads(cmd) {
			ctx = zpath.WithOrder(ctx, children.Compare)
		}
		paths, failures, err := visibleMatches(ctx, conn, a.Paths(args))
		if err != nil {
			return err
		}
		err = f(ctx, conn, paths)
		if partial, ok := errors.AsType[ops.Failures](err); ok || err == nil {
			for _, f := range partial {
				if !isGoneBelow(a.Paths(args), f.Path, f) { // it matched a pattern, and was deleted since
					failures = append(failures, f)
				}
			}
			return failures.OrNil()
		}
		return err
	})
}

// visibleMatches is [find.Matches] without the keepers that a pattern does not name.
func visibleMatches(ctx context.Context, conn *ops.Conn, patterns []string) (paths []string, failures ops.Failures, err error) {
	for _, pattern := range patterns {
		found, unread, err := find.Matches(ctx, conn, []string{pattern})
		if err != nil {
			return nil, nil, err
		}
		if found = recipelayout.WithoutKeepers(found, pattern); len(found) == 0 {
			found = []string{pattern}
		}
		if order := zpath.OrderOf(ctx); order != nil {
			slices.SortFunc(found, func(x, y string) int { return slices.CompareFunc(strings.Split(x, "/"), strings.Split(y, "/"), order) })
		}
		paths, failures = append(paths, found...), append(failures, unread...)
	}
	return paths, failures, nil
}

// hasPattern reports whether paths, to which args were expanded, come from a pattern.
func hasPattern(a *cli.App, args, paths []string) bool { return !slices.Equal(a.Paths(args), paths) }

// isList reports whether the answer is a list, even if it has one element.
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

// childrenOrLeaf is [withoutRoots], except that a root without children stands for itself, as a file does for ls(1).
func childrenOrLeaf(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		var root *ops.Visit // until a child of it comes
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

// withoutLeaves is [withoutRoots], and says if a root has no children: a terminal would have listed it.
func withoutLeaves(a *cli.App, visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Visit, error] {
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
			a.Notice("ls: matches without children, such as " + leaf + ", are left out; -d lists the matches themselves")
		}
	}
}

// addHumanReadable adds the flag for which -h stands, unless it is the last word of the line.
func addHumanReadable(cmd *cobra.Command, p *bool) {
	cmd.Flags().BoolVar(p, "human-readable", false, "print sizes with units, also in a pipe; or -h before PATH")
}

// entries are visits as the rows of a listing.
func entries(visits iter.Seq2[ops.Visit, error]) iter.Seq2[ops.Entry, error] {
	return func(yield func(ops.Entry, error) bool) {
		for v, err := range visits {
			e := ops.Entry{Path: v.Path, Name: ops.Base(v.Path)}
			if v.Stat != (ops.Stat{}) {
				stat := v.Stat // a pointer to that of v would allocate all of v, for rows without a Stat, too
				e.Stat = &stat
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// first passes on the first n rows, or all for 0.
func first[T any](n int, rows iter.Seq2[T, error]) iter.Seq2[T, error] {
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

// orFailures ends with the failures if there was no row: an answer without rows would say that there is
// nothing.
func orFailures[T any](rows iter.Seq2[T, error], failures *ops.Failures) iter.Seq2[T, error] {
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

// isGoneBelow reports whether err is about a descendant of paths that was deleted during the walk.
func isGoneBelow(paths []string, path string, err error) bool {
	return errors.Is(err, ops.ErrNoNode) && !slices.Contains(paths, path)
}

// hasAnswer reports whether err is nil, or concerns only some znodes: the command has an answer for the others.
func hasAnswer(err error) bool {
	_, partial := errors.AsType[ops.Failures](err)
	return err == nil || partial
}
