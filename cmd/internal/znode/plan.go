package znode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// applyFlags holds the arguments and flags of plan and apply.
type applyFlags struct {
	opts          backup.ImportOptions
	ignore        []string
	aclMappings   []string
	file          string // local source file or directory; "" for other sources
	source        location.Location
	sourceReadErr error // failures for the unreadable znodes of a live source

	watch, dryRun  bool
	noPreserveRoot bool
	warnedCounters map[string]bool // znodes whose lost counters were reported, so that --watch warns once
	warnedOpen     map[string]bool // the same for restricted znodes that are open in the source
}

func (f *applyFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.opts.Prune, "prune", false, "also delete znodes that are not in the source, except ephemeral znodes")
	cmd.Flags().StringArrayVar(&f.ignore, "ignore", nil, ignoreHelp+"; may be repeated")
	addMapACLFlag(cmd, &f.aclMappings)
	addMaxAdvanceFlag(cmd, &f.opts.MaxAdvance)
	locationflags.AddAtFlag(cmd)
}

// parse validates the arguments and flags, and fills in f.source and f.opts.
func (f *applyFlags) parse(a *cli.App, cmd *cobra.Command, args []string) error {
	f.opts.Overwrite = true
	f.opts.KeepRestricted = f.watch // a refusal would stop all other changes
	f.warnedCounters = make(map[string]bool)
	f.warnedOpen = make(map[string]bool)

	env := locationflags.Env(a, cmd)
	env.SinglePass = f.watch // the next round corrects a mix of states
	f.source = parseSource(env, args)
	if f.source.IsLocal() {
		f.file = f.source.Path
	}
	if err := env.CheckAtFlag(f.source); err != nil {
		return err
	}

	if err := rejectEmptyArgs(cmd, args); err != nil {
		return err
	}
	if len(args) == 2 {
		f.opts.Path = a.Shell.Path(args[1])
	}

	ignore, err := parseIgnoreForCompare(a, cmd, f.ignore, false)
	if err == nil {
		f.opts.MapACL, err = parseACLMap(a, cmd, f.aclMappings)
	}
	f.opts.Ignore = ignore.Ignore
	return err
}

// rejectEmptyArgs rejects empty arguments. An empty PATH would default to the path recorded in the export,
// and so target the original subtree.
func rejectEmptyArgs(cmd *cobra.Command, args []string) error {
	if slices.Contains(args, "") {
		return cli.UsageErrorf(cmd, "an argument is empty")
	}
	return nil
}

// open opens the source tree. It fails if neither the tree nor the arguments have a destination path.
func (f *applyFlags) open(a *cli.App, cmd *cobra.Command) (backup.Tree, func(), error) {
	tree, closeTree, err := f.openSource(a, cmd)
	if err != nil {
		return nil, nil, err
	}

	if cmp.Or(f.opts.Path, tree.Root()) == "" {
		closeTree()
		return nil, nil, cli.UsageErrorf(cmd, "%s does not record which znode it was exported from: specify a destination path after the directory", f.file)
	}
	return tree, closeTree, nil
}

const addValueFile hints.Hint = "run `zooctl get {path} > {file}` to keep the value, or `touch {file}` to erase it, and try again"

// explainMissingValue adds a hint to a [backup.MissingValueError]. It returns other errors unchanged.
func (f *applyFlags) explainMissingValue(err error) error {
	missing, ok := errors.AsType[*backup.MissingValueError](err)
	if !ok {
		return err
	}

	file := hints.File(filepath.Join(f.file, missing.File))
	return &cli.Failure{Err: err, Hint: addValueFile.With(pattern.Escape(missing.Path), file)}
}

// compareAndPrint compares the tree with the ensemble, and prints what would change.
func (f *applyFlags) compareAndPrint(ctx context.Context, a *cli.App, g *mutation.Gate, conn *ops.Conn, tree backup.Tree) (plan *mutation.Plan, err error) {
	printed := a.IO.Print(differencesView(func(yield func(difference, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		more := true

		plan, err = g.NewPlan(ctx, conn, tree, f.opts, func(s backup.Step) {
			if !more {
				return
			}
			d := difference{Action: s.Action.String(), Path: s.Path}
			if s.New != nil {
				d = backup.Difference{Path: s.Path, A: s.Old, B: s.New}.Describe()
				d.Diff = readableDiff(a, d.Diff, nodeValue(s.Old), s.New.Data)
			}
			more = yield(d, nil)
			if !more {
				cancel()
			}
		})
	}))
	return plan, cmp.Or(printed, err)
}

// runPlan prints the changes that apply would make. The exit code is 1 if there are any.
func (f *applyFlags) runPlan(a *cli.App, cmd *cobra.Command) error {
	f.source.SinglePass = true // a plan writes nothing, and its exit code 1 must mean only that there are changes
	cmd.SetContext(dryrun.With(cmd.Context(), &dryrun.Log{}))
	g, err := a.Mutations.Gate(cmd)
	if err != nil {
		return err
	}

	tree, closeTree, err := f.open(a, cmd)
	if err != nil {
		return err
	}
	defer closeTree()

	var plan *mutation.Plan
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		if f.opts.Path, err = destinationOf(cmd, conn, tree, f.opts); err != nil {
			return err
		}

		plan, err = f.compareAndPrint(ctx, a, g, conn, tree)
		return err
	})
	if errors.Is(err, backup.ErrOpens) {
		a.IO.Notice("apply would refuse to open a restricted znode to every client; with --ignore acl, it keeps the current ACLs")
		return cmp.Or(f.sourceReadErr, cli.Exit(exit.No))
	}
	if err != nil {
		return f.explainMissingValue(err)
	}

	differs := plan.Changes() > 0
	if err := cmp.Or(plan.Run(false), f.sourceReadErr); err != nil {
		return err
	}

	if plan.Advances() > 0 {
		a.IO.Notice(fmt.Sprintf("apply would advance the counters of %d znodes", plan.Advances()))
	}
	if differs {
		return cli.Exit(exit.No)
	}
	return nil
}

func newPlan(a *cli.App) *cobra.Command {
	var w applyFlags

	cmd := &cobra.Command{
		Use:   "plan LOCATION|- [PATH]",
		Short: "Show what apply would change",
		Long: `Compare the ensemble with a directory or an exported file, and show what 'apply' would
change.

JSON values are compared field by field, and other text line by line. PATH defaults to the original
path recorded in the source. If a source directory specifies no ACL for a znode, the znode keeps its
current ACL. Use --ignore newline if your editor adds a trailing newline to files.

Exit codes:
  1   changes are needed; use this exit code to monitor configuration drift`,
		Example: `  zooctl plan conf/ /app
  zooctl plan app.yaml --prune --ignore /app/locks`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Source, spec.Znode.Optional(), spec.FiniteStream, spec.ExitCodes(exit.No, exit.BadData, exit.CannotCreate), spec.ReadsInput, spec.IfEmpty("nothing would change")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := w.parse(a, cmd, args); err != nil {
				return err
			}
			return w.runPlan(a, cmd)
		},
	}

	w.register(cmd)
	spec.RateFlag(cmd)

	return cmd
}
