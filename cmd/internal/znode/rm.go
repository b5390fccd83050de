package znode

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

func newRm(a *cli.App) *cobra.Command {
	var opts ops.RemoveOptions
	var version int32
	var force, dryRun bool

	cmd := &cobra.Command{
		Use:        "rm PATH…",
		SuggestFor: []string{"remove", "unlink", "destroy", "purge"},
		Short:      "Delete znodes",
		Long: `Delete znodes. Use -r to delete whole subtrees.

On a terminal, rm shows the number of znodes and asks for confirmation if you use -r or a glob
pattern. Deleting over ` + fmt.Sprint(journal.MaxZnodes) + ` znodes or ` + fmt.Sprint(journal.MaxBytes>>20) + ` MiB cannot be undone at all.
rm reports znodes that you may not delete, and deletes the rest. If interrupted, run it again.

If another client deletes a path first, rm exits with code 66, so scripts can use it to claim a znode.
To clean up regardless of other clients, use -f.`,
		Example: `  zooctl rm /app/old
  zooctl rm -r '/app/jobs/*' --dry-run
  zooctl rm -r /app --rate 1000`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Pattern.OneOrMore(), spec.LikeUnixTool("rm"), spec.UsesMutationPipeline, spec.IfEmpty("there is nothing to delete"), spec.Deletes, spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case opts.Recursive && version != ops.Any:
				return cli.UsageErrorf(cmd, "-v (expected version) applies to a single znode and cannot be used with -r")
			case cmd.Flags().Changed("rate") && opts.Rate <= 0:
				return cli.UsageErrorf(cmd, "--rate must be at least 1")
			case cmd.Flags().Changed("rate") && !opts.Recursive:
				return cli.UsageErrorf(cmd, "--rate requires -r")
			}

			if version != ops.Any {
				opts.IfVersion = &version
			}

			g, err := a.Mutations.OpenGate(cmd)
			if err != nil {
				return err
			}
			if dryRun {
				targets, err := g.PreviewRemove(pathsToRemove(a, args), opts)
				return printDeletions(a, targets, ignoreMissing(force, err))
			}

			all, err := g.Remove(pathsToRemove(a, args), opts)
			if !hasResult(err) {
				return err
			}
			return cmp.Or(a.IO.Print(render.Silent{Value: all}), ignoreMissing(force, err))
		},
	}

	cmd.Flags().BoolVarP(&opts.Recursive, "recursive", "r", false, "also delete all descendants (alias: -R)")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list the znodes that would be deleted, without deleting them")
	cmd.Flags().BoolVarP(&force, "force", "f", false, "ignore missing znodes")
	cmd.Flags().Int32VarP(&version, "version", "v", ops.Any, "make the change only if the znode's data version is `N`; -1 matches any version")
	cmd.Flags().BoolVar(&opts.NoPreserveRoot, "no-preserve-root", false, "allow deleting /, /* and /zookeeper")
	cmd.Flags().IntVar(&opts.Rate, "rate", 0, "with -r, delete at most `N` znodes per second")

	return cmd
}

// pathsToRemove is like [patternsOf], but keeps an empty component before a glob, so that the pattern is
// rejected. With an empty NAME, "app/$NAME/*" must not select the children of app.
func pathsToRemove(a *cli.App, args []string) []string {
	paths := patternsOf(a, args)
	for i, arg := range args {
		if before, after, found := strings.Cut(arg, "//"); found && arg[0] != '/' && pattern.HasMeta(after) {
			paths[i] = a.Shell.Pattern(strings.TrimSuffix(a.Shell.Path(before), "/") + "//" + after)
		}
	}
	return paths
}

// ignoreMissing removes the znodes that do not exist from the failures in err, if force is set.
func ignoreMissing(force bool, err error) error {
	if failures, partial := errors.AsType[ops.Failures](err); partial && force {
		return slices.DeleteFunc(failures, func(e *ops.Error) bool { return errors.Is(e, ops.ErrNoNode) }).OrNil()
	}
	return err
}

// printDeletions prints the znodes that a dry run would delete.
func printDeletions(a *cli.App, targets []ops.Entry, err error) error {
	if !hasResult(err) || (err != nil && len(targets) == 0) {
		return err
	}
	for i, v := range targets {
		targets[i] = ops.Entry{Path: v.Path, Name: ops.Base(v.Path)}
	}
	return cmp.Or(a.IO.Print(listingTable(render.Rows(targets), listStyle{fullPaths: true})), err)
}
