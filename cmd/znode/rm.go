package znode

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/progress"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
	"github.com/zooctl/zooctl/ops/journal"
)

// removal is the answer of rm in JSON and YAML.
type removal struct {
	Path    string `json:"path"`
	Removed int    `json:"removed"`
}

func newRm(a *cli.App) *cobra.Command {
	opts := ops.RemoveOptions{Version: ops.Any}
	cmd := &cobra.Command{
		Use:   "rm PATH…",
		Short: "Delete znodes",
		Long: `Rm deletes znodes. One with children is deleted only with -r, together with
everything below it. On a terminal, -r and patterns show the number of znodes and ask
before anything is deleted, unless --yes answers. "/" and "/zookeeper" need
--no-preserve-root besides. Znodes that may not be deleted are named, and the others
are deleted. 'undo' restores up to ` + fmt.Sprint(journal.MaxZnodes) + ` znodes.

After an interruption, the same command continues with what is left.` + patternHelp,
		Example: `  zooctl rm /app/old
  zooctl rm -r /app --rate 1000`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.AsksItself(cli.Writes()),
		Args:              cli.AtLeast(1),
		ValidArgsFunction: a.CompletePaths(cli.ManyPaths),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case opts.Recursive && opts.Version != ops.Any:
				return cli.Misused(cmd, "-v says the version of one znode, -r removes many")
			case cmd.Flags().Changed("rate") && (opts.Rate <= 0 || !opts.Recursive):
				return cli.Misused(cmd, "--rate is a number of znodes, at least 1, and goes with -r")
			}
			v := victims{recursive: opts.Recursive}
			err := a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error { return v.find(ctx, a, conn, args) })
			asks := a.Answerable && !a.Yes && (opts.Recursive || hasPattern(a, args, v.paths) || a.IsProtected())
			if err == nil && asks {
				err = a.Confirm(cmd.Context(), v.question(a))
			}
			if err != nil {
				return err
			}
			if !asks || v.undo.Err() == nil { // the question has said it
				saveForUndo(a, cmd, severalOf(v.paths), &v.undo)
			}
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				all, err := v.remove(ctx, a, conn, opts)
				if err != nil {
					return err
				}
				return cmp.Or(a.Print(render.Silent{Value: all}), v.failures.OrNil())
			})
		},
	}
	cmd.Flags().BoolVarP(&opts.Recursive, "recursive", "r", false, "with everything below")
	cmd.Flags().Int32VarP(&opts.Version, "version", "v", ops.Any, "only if the version is `N`; -1 is any")
	cmd.Flags().BoolVar(&opts.NoPreserveRoot, "no-preserve-root", false, "also / and /zookeeper")
	cmd.Flags().IntVar(&opts.Rate, "rate", 0, "with -r, delete `N` znodes in a second at most")
	return cmd
}

// victims are the znodes that rm deletes.
type victims struct {
	paths     []string
	recursive bool
	number    int           // including descendants; counted only on a terminal
	undo      journal.Draft // their state
	failures  ops.Failures  // why others were not found, or not deleted
}

// find finds the znodes that args name, and reads what undo needs.
func (v *victims) find(ctx context.Context, a *cli.App, conn *ops.Conn, args []string) (err error) {
	if v.paths, v.failures, err = find.Matches(ctx, conn, a.Paths(args)); err != nil {
		return err
	}
	if a.Answerable {
		if err := v.count(ctx, conn); err != nil {
			return err
		}
	}
	switch {
	case v.recursive:
		return addRemoval(ctx, conn, v.paths, &v.undo)
	case a.Answerable:
		addDeletions(ctx, conn, v.paths, &v.undo)
	}
	return nil
}

func (v *victims) count(ctx context.Context, conn *ops.Conn) error {
	v.number = len(v.paths)
	for _, path := range v.paths {
		if !v.recursive {
			break
		}
		below, err := conn.Count(ctx, path)
		if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
			return err
		}
		v.number += below
	}
	return nil
}

func (v *victims) question(a *cli.App) string {
	text := fmt.Sprintf("rm deletes %s (%d znodes) from %s.", severalOf(v.paths), v.number, a.Line.Target.Name())
	if err := v.undo.Err(); err != nil {
		text += " This cannot be undone: " + err.Error() + "."
	}
	return text
}

// offsetProgress adds the steps of earlier paths to the progress of the current one.
type offsetProgress struct {
	bar    *progress.Bar
	before int
}

// Set is called with the steps of this part.
func (l offsetProgress) Set(done int) { l.bar.Set(l.before + done) }

// remove deletes the znodes, and says how many are gone if it is stopped.
func (v *victims) remove(ctx context.Context, a *cli.App, conn *ops.Conn, opts ops.RemoveOptions) ([]removal, error) {
	bar := a.Progress("deleted", v.number)
	defer bar.Stop()
	var all []removal
	before := 0 // with the paths before this one
	for _, path := range v.paths {
		opts.Progress = offsetProgress{bar, before}
		n, err := conn.Remove(ctx, path, opts)
		before += n
		if err = v.failures.AddAll(err); err != nil {
			if bar.Stop(); opts.Recursive && (n > 0 || ctx.Err() != nil) {
				a.Notice(fmt.Sprintf("rm %s: %s", path, stoppedAfter(n, err)))
			}
			return all, err
		}
		all = append(all, removal{path, n})
	}
	return all, nil
}

// stoppedAfter says how much rm -r has deleted when it fails.
func stoppedAfter(n int, err error) string {
	atLeast := ""
	if errors.Is(err, ops.ErrOutcomeUnknown) {
		atLeast = "at least "
	}
	return fmt.Sprintf("stopped after %s%d znodes were deleted", atLeast, n)
}
