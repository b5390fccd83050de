package work

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/monitoring"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/internal/status"
	"github.com/zooctl/zooctl/ops"
)

// statusFlags are the flags of status.
type statusFlags struct {
	follow          bool
	older, interval cli.Duration
}

func newStatus(a *cli.App) *cobra.Command {
	flags := statusFlags{interval: cli.Duration(time.Second)}
	cmd := &cobra.Command{
		Use:   "status [PATH]",
		Short: "Show all locks, queues and other recipes at a glance",
		Long: `Status finds the locks, semaphores, elections, barriers, latches, queues, pools and groups at
and below PATH, also those of Curator and kazoo. It prints a line for each: the holder or leader
and since when, waiters, the backlog and its age, dead items, workers, and the last success of
--once-per. A figure that cannot be read is "-", and the exit status is then 77.

With --older the exit status is 1 if a holder, a waiter, an item, a closed latch or the last
success is older than TIME. Leaders and members of groups may have any age. It is 1, too, if the
last try of a job with --once or --once-per has failed.

-f redraws the table on a terminal, and elsewhere prints a line for each recipe that has changed.
-o prometheus prints metrics. -o nagios prints and exits as a plugin of Nagios: 0 OK, 1 stuck,
failed or overdue, 2 overdue with a last try that has failed, 3 not known, also for a mistyped
flag.`,
		Example: `  zooctl status
  zooctl status /jobs -f
  zooctl status /locks/nightly --older 26h -o nagios`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.Walks, spec.Formats(monitoring.FormatPrometheus, monitoring.FormatNagios), spec.Exits(exit.No, exit.BadData), spec.IfEmpty("no recipe is in use here or below")),
		RunE: func(cmd *cobra.Command, args []string) error {
			root := a.Paths(args)[0]
			err := flags.validate(cmd, a.Output)
			if err == nil && flags.follow {
				return followStatus(cmd, a, root, flags)
			}
			var report *status.Report
			if err == nil {
				report, err = lookAtJobs(cmd, a, root, flags)
			}
			switch {
			case a.Output == monitoring.FormatNagios && err != nil:
				return failureAsPlugin(a, err)
			case a.Output == monitoring.FormatNagios:
				return statusAsPlugin(a, root, report)
			case err != nil:
				return printFailure(cmd.Context(), a, root, err)
			}
			return printStatus(a, root, report, flags)
		},
	}
	cmd.Flags().BoolVarP(&flags.follow, "follow", "f", false, "show changes until a signal ends it")
	cmd.Flags().Var(&flags.interval, "interval", "with -f, the least `TIME` between two walks")
	cmd.Flags().Var(&flags.older, "older", "exit with 1 if a recipe is stuck or overdue for more than `TIME`")
	return cmd
}

func (f statusFlags) validate(cmd *cobra.Command, format string) error {
	switch {
	case cmd.Flags().Changed("older") && f.older <= 0:
		return cli.UsageErrorf(cmd, "--older: want a time above 0")
	case f.interval <= 0:
		return cli.UsageErrorf(cmd, "--interval: want a time above 0")
	case cmd.Flags().Changed("interval") && !f.follow:
		return cli.UsageErrorf(cmd, "--interval needs -f")
	case f.follow && (format == monitoring.FormatNagios || format == monitoring.FormatPrometheus):
		return cli.UsageErrorf(cmd, "-o %s prints one answer: leave out -f", format)
	}
	return nil
}

func lookAtJobs(cmd *cobra.Command, a *cli.App, root string, flags statusFlags) (report *status.Report, err error) {
	err = a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		report, err = status.Look(ctx, conn, root, time.Duration(flags.older))
		return err
	})
	if errors.Is(err, ops.ErrNoNode) {
		err = &cli.Failure{Op: "status", Path: root, Err: err, Hint: idleHint}
	}
	return report, err
}

// idleHint is for a missing path, which may be mistyped or just not in use.
const idleHint = "an idle lock has no znode: keep its path with 'zooctl create -p', or check a parent that stays"

// unreadRoot returns the report of a walk that has failed as a whole.
func unreadRoot(a *cli.App, root string, err error) *status.Report {
	reason := errors.New(a.Explain(err).Reason)
	return &status.Report{Time: time.Now(), Unread: ops.Failures{{Op: "status", Path: root, Err: reason}}}
}

// printFailure gives programs the verdict unknown, so that they do not keep the last answer. It returns err.
func printFailure(ctx context.Context, a *cli.App, root string, err error) error {
	const exitUsage = 64
	forPrograms := a.Output == monitoring.FormatPrometheus || a.Output == "json" || a.Output == "yaml"
	if forPrograms && ctx.Err() == nil && a.Explain(err).Code != exitUsage {
		_ = printReport(a, root, unreadRoot(a, root, err)) // err says more than a failure to print
	}
	return err
}

func printReport(a *cli.App, root string, report *status.Report) error {
	if a.Output == monitoring.FormatPrometheus {
		_, err := io.WriteString(a.Out, statusMetrics(root, report))
		return err
	}
	return a.Print(statusView(a, root, report))
}

// printStatus prints a report, and returns the outcome of the command.
func printStatus(a *cli.App, root string, report *status.Report, flags statusFlags) error {
	err := printReport(a, root, report)
	switch {
	case err != nil:
		return err
	case len(report.Unread) > 0:
		return report.Unread
	case flags.older > 0 && report.Verdict() == status.SomeStuck:
		return cli.Exit(exit.No)
	}
	return nil
}

func noRecipes(root string) string { return "no recipe is in use at or below " + root }
