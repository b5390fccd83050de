package znode

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// applyCounts holds the znode counts that apply prints.
type applyCounts struct {
	Created int `json:"created"`
	Changed int `json:"changed"`
	Deleted int `json:"deleted"`
}

func toApplyCounts(n backup.Counts) applyCounts {
	return applyCounts{n[backup.Create], n[backup.Change], n[backup.Delete]}
}

func (c applyCounts) String() string {
	return fmt.Sprintf("created %d, changed %d, deleted %d", c.Created, c.Changed, c.Deleted)
}

func newApply(a *cli.App) *cobra.Command {
	var f applyFlags
	cmd := &cobra.Command{
		Use:   "apply LOCATION|- [PATH]",
		Short: "Make the ensemble match an exported file or a directory",
		Long: `Make the ensemble match a directory or an exported file, such as configuration in git.

apply makes the changes that 'plan' shows. On a terminal, it shows the plan and asks for
confirmation. If the command is interrupted, run it again to finish. Use 'undo' to restore the
previous state.

apply also restores the ACLs that the source records, including passwords that you have revoked
since. It never opens a restricted znode to every client: at the source's own path it refuses, and
at another path the znode keeps its ACL. Pass --ignore acl to keep all current ACLs.

With --watch, zooctl keeps running, applies changes from the source as they happen, and reverts
changes made by other clients. Outages and invalid source files do not make it exit. A restricted
znode that is open in the source keeps its ACL, with a warning.

Exit codes:
  1   a live source had no consistent state, and nothing was changed; with --dry-run, changes are needed
  65  another client changed a znode after the comparison, which was not overwritten; or a new znode was written without its sequence counter
  73  a restore would open a restricted znode, or --prune found a value without a .value file; nothing was changed`,
		Example: `  zooctl apply conf/ /app --prune
  zooctl apply app.yaml --watch --yes`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Source, spec.Znode.Optional(), spec.UsesMutationPipeline, spec.ExitCodes(exit.No, exit.CannotCreate), spec.ReadsInput),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	f.register(cmd)
	cmd.Flags().BoolVar(&f.watch, "watch", false, "keep running, and keep the ensemble in sync with the source")
	cmd.Flags().BoolVar(&f.noPreserveRoot, "no-preserve-root", false, "allow --prune to delete everything below /")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "show the changes without applying them, like 'plan'")
	spec.RateFlag(cmd)

	return cmd
}

// run makes the znodes match the source, once or continuously.
func (f *applyFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := f.parse(a, cmd, args); err != nil {
		return err
	}
	if f.watch && isPipe(f.file) {
		return cli.UsageErrorf(cmd, "--watch needs a file or directory, not stdin or a pipe")
	}
	if f.watch && f.source.Disk != "" {
		return cli.UsageErrorf(cmd, "--watch cannot be used with a data directory")
	}
	if f.watch && f.dryRun {
		return cli.UsageErrorf(cmd, "--watch and --dry-run cannot be used together")
	}

	if f.dryRun {
		return f.runPlan(a, cmd)
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}
	if f.watch {
		return f.applyContinuously(a, cmd, g)
	}

	plan, err := f.write(a, cmd, g)
	if plan == nil {
		return err
	}

	n := toApplyCounts(plan.Counts())
	return checkCounters(a, cmd, plan.LostCounters, cmp.Or(err, a.IO.Print(render.Text{Text: n.String(), Value: n})))
}

// apply is one round of --watch, which only warns of lost counters.
func (f *applyFlags) apply(a *cli.App, cmd *cobra.Command, g *mutation.Gate) (applyCounts, error) {
	plan, err := f.write(a, cmd, g)
	if plan == nil {
		return applyCounts{}, err
	}

	warnOfCounters(a, g.Warn, cmd, f.newlyLost(plan.LostCounters))
	return toApplyCounts(plan.Counts()), err
}

// write makes the ensemble match the source. If confirmation is needed, it first shows the plan and prompts. It returns
// the plan if it has run, even if some znodes were unreadable.
func (f *applyFlags) write(a *cli.App, cmd *cobra.Command, g *mutation.Gate) (*mutation.Plan, error) {
	ask := a.IO.CanPrompt && !g.Confirmed
	tree, closeTree, err := f.open(a, cmd)
	if err != nil {
		return nil, err
	}
	defer closeTree()

	var plan *mutation.Plan
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		if f.opts.Path, err = destinationOf(cmd, conn, tree, f.opts); err != nil {
			return err
		}

		if !ask {
			plan, err = g.NewPlan(ctx, conn, tree, f.opts, nil)
			return err
		}

		// Show the plan on stderr, because stdout is for the result.
		shown := a.Nested(cli.Streams{In: a.IO.In, Out: a.IO.Err, Err: a.IO.Err, Terminal: a.IO.Terminal, CanPrompt: true})
		shown.IO.Output = "text"
		plan, err = f.compareAndPrint(ctx, shown, g, conn, tree)
		return err
	})
	if err == nil && !f.noPreserveRoot {
		err = plan.PreserveRoot()
	}
	if err != nil {
		return nil, f.explainMissingValue(err)
	}

	if f.watch {
		f.warnOfKeptACLs(g, plan)
	}

	err = plan.Run(ask)
	if !hasResult(err) {
		return nil, err
	}
	return plan, cmp.Or(err, f.sourceReadErr)
}

// warnOfKeptACLs names the restricted znodes that --watch does not open, unless an earlier call has named them.
func (f *applyFlags) warnOfKeptACLs(g *mutation.Gate, plan *mutation.Plan) {
	var paths []string
	for _, path := range plan.Opened() {
		if !f.warnedOpen[path] {
			paths = append(paths, path)
			f.warnedOpen[path] = true
		}
	}

	if len(paths) > 0 {
		g.Warn("warning: apply keeps the restricted ACL of " + zpath.Summarize(paths) + ", although the source is open to every client")
	}
}

// newlyLost removes the counters that an earlier call has returned.
func (f *applyFlags) newlyLost(lost mutation.LostCounters) mutation.LostCounters {
	seen := func(path string) bool {
		warned := f.warnedCounters[path]
		f.warnedCounters[path] = true
		return warned
	}
	lost.Skipped = slices.DeleteFunc(lost.Skipped, seen)
	lost.Refused = slices.DeleteFunc(lost.Refused, func(e *ops.Error) bool { return seen(e.Path) })
	return lost
}
