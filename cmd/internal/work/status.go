package work

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// statusFlags holds the flags of 'zooctl status'.
type statusFlags struct {
	follow           bool
	maxAge, interval cli.Duration
}

func newStatus(a *cli.App) *cobra.Command {
	flags := statusFlags{interval: cli.Duration(time.Second)}
	cmd := &cobra.Command{
		Use:   "status [PATH]",
		Short: "Show all locks, queues and other recipes at a glance",
		Long: `See what all jobs are doing, and get an alert for those that are stuck or overdue.

zooctl finds the locks, semaphores, elections, barriers, latches, queues, pools and groups at and
below PATH, including those created by Curator and kazoo. It prints one line for each, with details
such as the holder, waiters, backlog, failed items, workers or last successful run.

--older reports lock holders, waiting clients, work items and unopened latches that are older than
the given time, and shard keys that have been failing for that long. It also reports --once-per jobs
that have not succeeded within that time or are recorded far in the future, and --once or --once-per
jobs whose last attempt failed. Leaders and group members are never reported as too old.

To monitor a --once-per job, check its record PATH.done, which is missing until the job succeeds.

Use -o prometheus to print metrics. With -o nagios, zooctl acts as a Nagios plugin and exits with
code 0 (OK), 1 (stuck, failed or overdue), 2 (overdue after a failed attempt) or 3 (unknown state or
invalid flag).

Exit codes:
  1   with --older, something is stuck, failed or overdue
  77  permission to read some counts was denied; they are shown as "-"`,
		Example: `  zooctl status
  zooctl status /jobs -f
  zooctl status /locks/nightly --older 26h -o nagios`,
		GroupID:     cli.GroupRecipe,
		Annotations: spec.Reads(spec.Znode.Optional(), spec.Formats(monitoring.FormatPrometheus, monitoring.FormatNagios), spec.ExitCodes(exit.No, exit.BadData), spec.IfEmpty(checkServers.With())),
		RunE: func(cmd *cobra.Command, args []string) error {
			root := a.Shell.Paths(args)[0]
			err := flags.validate(cmd, a.IO.Output)
			if err == nil && flags.follow {
				return followStatus(cmd, a, root, flags)
			}

			var report *status.Report
			if err == nil {
				report, err = collectStatus(cmd, a, root, flags)
			}

			switch {
			case a.IO.Output == monitoring.FormatNagios && err != nil:
				return printNagiosFailure(a, err)
			case a.IO.Output == monitoring.FormatNagios:
				return printNagiosStatus(a, root, report)
			case err != nil:
				return printFailure(cmd.Context(), a, root, err)
			}

			err = printStatus(a, root, report, flags)

			// An empty table comes with its own hint.
			if len(args) == 0 && len(report.Jobs) > 0 && a.IO.Terminal && userSeesNotices(a) {
				a.IO.Notice(a.IO.Addressed(alsoCheckServers.With()))
			}
			return err
		},
	}

	cmd.Flags().BoolVarP(&flags.follow, "follow", "f", false, "keep updating the table; when output is piped, print each row that changes")
	cmd.Flags().Var(&flags.interval, "interval", "`TIME`: the minimum time between updates with -f")
	spec.AliasFlag(cmd.Flags(), "interval", "every")
	cmd.Flags().Var(&flags.maxAge, "older", "report what has been stuck or overdue for more than `TIME`")
	spec.RateFlag(cmd)

	token.OnRejected(cmd, func(err error) error {
		// Nagios treats exit codes above 3 as a missing plugin.
		if a.Line.Parsed().Value("output") == monitoring.FormatNagios {
			return monitoring.WriteNagiosUnknown(a.IO.Out, a.Reporter.Explain(err).Reason)
		}
		return err
	})

	return cmd
}

func (f statusFlags) validate(cmd *cobra.Command, format string) error {
	switch {
	case cmd.Flags().Changed("older") && f.maxAge <= 0:
		return cli.UsageErrorf(cmd, "--older must be greater than 0")
	case f.interval <= 0:
		return cli.UsageErrorf(cmd, "--interval must be greater than 0")
	case cmd.Flags().Changed("interval") && !f.follow:
		return cli.UsageErrorf(cmd, "--interval needs -f")
	case f.follow && (format == monitoring.FormatNagios || format == monitoring.FormatPrometheus):
		return cli.UsageErrorf(cmd, "-o %s prints one answer: leave out -f", format)
	}
	return nil
}

func collectStatus(cmd *cobra.Command, a *cli.App, root string, flags statusFlags) (report *status.Report, err error) {
	err = a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		report, err = status.Collect(ctx, conn, root, time.Duration(flags.maxAge))
		if err != nil || a.IO.Output != monitoring.FormatPrometheus {
			return err
		}
		return report.CountFinished(ctx, conn)
	})
	if errors.Is(err, ops.ErrNoNode) {
		err = &cli.Failure{Op: "status", Path: root, Err: err, Hint: missingPathHint(root, a.IO.Output)}
	}
	return report, err
}

func missingPathHint(path, format string) string {
	switch {
	case strings.HasSuffix(path, recipelayout.DoneSuffix): // creating the record by hand would hide the problem
		return "no successful run of this job is recorded"
	case format == monitoring.FormatNagios:
		return keepIdlePathForNagios.With(path)
	}
	return keepIdlePath.With(path)
}

// checkServers explains an empty result, since users often expect 'status' to describe the ensemble.
const checkServers hints.Hint = "no recipe is in use here or below; to check the servers, run `zooctl health`"

// alsoCheckServers follows the table if no path was given. Many ensembles have znodes that look like a recipe, such
// as Kafka's brokers, so their users never see checkServers.
const alsoCheckServers hints.Hint = "to check the servers themselves, run `zooctl health`"

// keepIdlePath is the hint for a missing path, which may be mistyped or belong to an idle lock. It does not
// suggest creating the path for a job that has never run, because monitoring would then report that job as
// healthy.
const keepIdlePath hints.Hint = "if this path is a lock, the lock may be idle, because ZooKeeper deletes unused lock znodes; run `zooctl create -p {path}` to keep the znode, but only if the job has run before, or monitoring will report a job that has never run as healthy"

// keepIdlePathForNagios is the form of keepIdlePath in the Nagios status line, which scripts match.
const keepIdlePathForNagios hints.Hint = "an idle lock has no znode: keep its path with `zooctl create -p {path}`, or check a parent that stays; do neither for a job that has never run"

// unreadableRootReport returns a report that marks root as unreadable because of err.
func unreadableRootReport(a *cli.App, root string, err error) *status.Report {
	reason := errors.New(a.Reporter.Explain(err).Reason)
	return &status.Report{Time: time.Now(), Unread: ops.Failures{{Op: "status", Path: root, Err: reason}}}
}

// printFailure prints the verdict "unknown" in machine-readable formats, so that monitoring does not keep a
// stale result. It returns err.
func printFailure(ctx context.Context, a *cli.App, root string, err error) error {
	forPrograms := a.IO.Output == monitoring.FormatPrometheus || display.IsStructured(a.IO.Output)
	if forPrograms && ctx.Err() == nil && a.Reporter.Explain(err).Code != exit.Usage {
		_ = printReport(a, root, unreadableRootReport(a, root, err)) // err is more useful than a print error
	}
	return err
}

func printReport(a *cli.App, root string, report *status.Report) error {
	if a.IO.Output == monitoring.FormatPrometheus {
		_, err := io.WriteString(a.IO.Out, statusMetrics(root, report))
		return err
	}
	return a.IO.Print(statusView(a, root, report))
}

// printStatus prints a report. It returns an error if some znodes were unreadable or, with --older, if a
// recipe is unhealthy.
func printStatus(a *cli.App, root string, report *status.Report, flags statusFlags) error {
	err := printReport(a, root, report)
	switch {
	case err != nil:
		return err
	case len(report.Unread) > 0:
		return report.Unread
	case flags.maxAge > 0 && report.Verdict() == status.VerdictStuck:
		return cli.Exit(exit.No)
	}
	return nil
}

func noRecipesMessage(root string) string { return "no recipe is in use at or below " + root }
