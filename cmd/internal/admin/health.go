package admin

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/cmd/internal/report/waitreason"
	"github.com/zooctl/zooctl/ops/health"
)

func newHealth(a *cli.App) *cobra.Command {
	var p sourceFlags
	var alone bool
	cmd := &cobra.Command{
		Use:        "health",
		Aliases:    []string{"ping"},
		SuggestFor: []string{"ruok", "info", "endpoint", "cluster-info", "healthcheck", "metrics"},
		Short:      "Check whether an ensemble is healthy",
		Long: `Check the health of an ensemble, manually or from a monitoring system.

zooctl queries all servers in parallel and verifies that each server can reach a quorum. The check
finishes within --connect-timeout, or twice that time with --discover. Unless you set that flag,
slow DNS can add up to 15 seconds. The result is one of:

  healthy   no problems were found
  degraded  the ensemble serves clients, but has a problem
  down      the ensemble cannot serve clients
  unknown   zooctl could not check all voting servers

Use -w to wait until the ensemble is healthy, or -o prometheus to print metrics. With -o nagios,
zooctl acts as a Nagios plugin and exits with code 0 (healthy), 1 (degraded), 2 (down) or 3
(unknown). Invalid flags or TLS settings also result in code 3.

` + sourcesHelp + `

Exit codes:
  1   the ensemble is degraded or down, or its state is unknown`,
		Example: `  zooctl health -z zk1,zk2,zk3
  zooctl health -z zk.example.com --discover
  zooctl health -z localhost --alone -w 2m
  zooctl health --context prod -o nagios`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(spec.Formats(monitoring.FormatPrometheus, monitoring.FormatNagios), spec.ExitCodes(exit.No)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, v, err := checkEnsembleHealth(a, cmd, p, alone)
			switch {
			case err != nil:
				return printUnknownHealth(a, a.IO.Output, err)
			case a.IO.Output == monitoring.FormatNagios:
				return monitoring.WriteNagiosStatus(a.IO.Out, int(v.Level), nagiosSummary(s, v), nagiosPerfData(s))
			case a.IO.Output == monitoring.FormatPrometheus:
				if _, err := io.WriteString(a.IO.Out, verdictMetrics(ensembleLabel(a), v.Level)+serverMetrics(s)); err != nil {
					return err
				}
			default:
				if err := showHealth(a, s, v, p); err != nil {
					return err
				}
			}

			if v.Level != health.Healthy && spec.WaitOf(cmd).Given {
				return cli.Exit(exit.NotNow)
			}
			return cli.Exit(min(int(v.Level), 1))
		},
	}

	p.register(cmd.Flags())
	cmd.Flags().BoolVar(&alone, "alone", false, "check only that the specified server is serving and can commit, for example in a readiness probe")
	spec.OptionalWaitVar(cmd, new(time.Duration))
	token.OnRejected(cmd, func(err error) error { return printUnknownHealth(a, a.Line.Parsed().Value("output"), err) })

	return cmd
}

// printUnknownHealth tells a monitoring system that err prevented the check, and returns the command's error.
func printUnknownHealth(a *cli.App, format string, err error) error {
	switch format {
	case monitoring.FormatNagios:
		return monitoring.WriteNagiosUnknown(a.IO.Out, a.Reporter.Explain(err).Reason)
	case monitoring.FormatPrometheus:
		// A print error is ignored, because err is more useful.
		_, _ = io.WriteString(a.IO.Out, verdictMetrics(ensembleLabel(a), health.Unknown))
	}
	return err
}

// checkEnsembleHealth samples the selected ensemble and returns its state and the health verdict. With -w, it keeps
// sampling until the ensemble is healthy or the wait expires.
func checkEnsembleHealth(a *cli.App, cmd *cobra.Command, p sourceFlags, alone bool) (*health.Picture, health.Verdict, error) {
	ctx := cmd.Context()
	ensemble, err := a.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return nil, health.Verdict{}, err
	}

	if alone && (len(ensemble.Servers) > 1 || p.discover) {
		return nil, health.Verdict{}, cli.UsageErrorf(cmd, "--alone requires exactly one server: specify it with -z, without --discover")
	}

	cfg := p.healthConfig(ensemble)
	cfg.Alone = alone
	m := health.NewMonitor(cfg)
	defer m.Close()

	defer waitreason.Show(a.IO.Err, a.IO.Quiet || spec.WaitOf(cmd).Limit == 0, waitreason.Text("waiting for the servers to become healthy"))()
	s, v := m.Await(ctx, spec.WaitOf(cmd).Limit)
	return s.Picture(), v, ctx.Err()
}

// uncheckedMemberNotes returns notes about the ensemble members that could not be checked. It returns nil
// with --alone, where the verdict covers only one server.
func uncheckedMemberNotes(p *health.Picture, v health.Verdict) []string {
	switch {
	case v.Alone:
		return nil
	case v.Level == health.Unknown && len(p.Servers) == 1 && p.Servers[0].Err == nil:
		return append(p.Gaps(), "--alone judges this one server")
	}
	return p.Gaps()
}
