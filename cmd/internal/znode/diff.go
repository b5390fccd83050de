package znode

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const compareValue hints.Hint = "if the file is the value of a single znode, run `zooctl get {path} | diff - {file}`"

// diffFlags holds the flags of diff.
type diffFlags struct {
	ignore []string
}

func newDiff(a *cli.App) *cobra.Command {
	var f diffFlags
	cmd := &cobra.Command{
		Use:     "diff A B",
		Aliases: []string{"compare"},
		Short:   "Compare two subtrees, exported files or directories",
		Long: `Compare the data and ACLs of two subtrees, files or directories, and print the changes from
A to B.

JSON values are compared field by field, so formatting differences are ignored. ACLs are compared
only where both A and B include them. For example, a file from 'export --no-acl' has no ACLs, and a
directory may have none. A directory without a .value file has an empty value; use 'plan' to see only
what 'apply' would change. --ignore does not apply to the fields of compressed JSON.

As in 'cp', a text file that has the same name as the znode, and is not an export, stands for its value.

Exit codes:
  1   A and B differ
  77  a znode is unreadable, or was unreadable during the export; zooctl reports its path`,
		Example: `  zooctl diff prod:/app stage:/app --ignore .host --ignore '/app/*/lock'
  zooctl diff /app @yesterday.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Location, spec.Location, spec.LikeUnixTool("diff"), spec.FiniteStream, spec.ExitCodes(exit.No, exit.BadData)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().StringArrayVar(&f.ignore, "ignore", nil, ignoreHelp+", or .FIELD (a JSON field); may be repeated")
	locationflags.AddAtFlag(cmd)
	spec.RateFlag(cmd)
	spec.IgnoredFlag(cmd.Flags(), "recursive", "r") // diff is always recursive
	spec.AliasShorthand(cmd.Flags(), "recursive", "R")

	return cmd
}

// run compares the two locations in args.
func (f *diffFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := rejectEmptyArgs(cmd, args); err != nil {
		return err
	}
	ignore, err := parseIgnoreForCompare(a, cmd, f.ignore, true)
	if err != nil {
		return err
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	env := locationflags.Env(a, cmd)
	env.AcceptsValueFile = true
	sides := [2]location.Location{env.Parse(args[0]), env.Parse(args[1])}
	if err := env.CheckAtFlag(sides[:]...); err != nil {
		return err
	}

	var trees [2]backup.Tree
	var diverged error
	for i, s := range sides {
		tree, closeTree, err := s.Open(ctx, sides[1-i])
		if location.IsDiverged(err) {
			a.IO.Notice(err.Error())
			diverged = err
		} else if err != nil {
			return suggestLocalFile(s.ExplainPlainFile(ctx, sides[1-i], compareValue, err), args)
		}
		defer closeTree()

		// Compare ephemeral znodes between data directories, because a replica may have kept one after its
		// session expired.
		if stored, ok := tree.(*datadir.Subtree); ok {
			stored.ListsEphemerals = sides[1-i].Disk != ""
		}
		trees[i] = tree
	}

	a.IO.Selectors(cmd).CheckReach(trees[0].Root(), trees[1].Root())
	a.IO.Selectors(cmd).CheckReach(trees[1].Root(), trees[0].Root())

	bar := a.IO.Progress("compared", 0)
	defer bar.Stop()
	found := false
	err = a.IO.Print(differencesView(func(yield func(difference, error) bool) {
		for d, err := range significantDifferences(ctx, a, trees, ignore, bar.Show) {
			bar.Stop() // from here on the output shows the progress
			found = found || err == nil
			if !yield(d, err) {
				return
			}
		}
	}))

	switch {
	case err != nil:
		return suggestLocalFile(err, args)
	case found:
		return cli.Exit(exit.No)
	case diverged != nil:
		return &cli.Failure{Op: "diff", Err: errtext.New(cli.ErrInput, "no differences found, but the result is unreliable, because a data directory may be corrupt: its znodes do not match the digest that the server recorded")}
	}
	return nil
}

// suggestLocalFile adds a hint to err if an argument names both a missing znode and an existing file.
func suggestLocalFile(err error, args []string) error {
	missing, ok := errors.AsType[*ops.Error](err)
	if !ok || !errors.Is(err, ops.ErrNoNode) || !slices.Contains(args, missing.Path) {
		return err
	}
	if info, statErr := os.Stat(missing.Path); statErr != nil || info.IsDir() {
		return err
	}
	return &cli.Failure{Err: err, Hint: "to use the local file instead, put @ before its path"}
}

// significantDifferences yields the differences that are not ignored.
func significantDifferences(ctx context.Context, a *cli.App, trees [2]backup.Tree, ignore ignoreFlags, p backup.Progress) func(func(difference, error) bool) {
	return func(yield func(difference, error) bool) {
		for d, err := range backup.Diff(ctx, trees[0], trees[1], ignore.Ignore, p) {
			if err != nil {
				yield(difference{}, err)
				return
			}
			shown, differs := d.DescribeMeaning(ignore.Ignore, ignore.fields)
			shown.Diff = readableDiff(a, shown.Diff, nodeValue(d.A), nodeValue(d.B))
			if differs && !yield(shown, nil) {
				return
			}
		}
	}
}
