package admin

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/monitoring"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops/health"
)

func newHealth(a *cli.App) *cobra.Command {
	var p sources
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Judge an ensemble, with a line for each server",
		Long: `Health asks all servers at once and has a quorum confirm a session on each. It prints a line
for each server, and the verdict: healthy; degraded, if clients can work and something is
wrong; down; or unknown, if it could not see all voting servers. The exit status is 0 for
healthy and 1 otherwise. The answer comes within --connect-timeout, or twice that with
--discover.

` + sourcesHelp + `

-o prometheus prints metrics. -o nagios prints what plugins of Nagios do, and exits as they
do: 0 healthy, 1 degraded, 2 down, 3 unknown, also for a mistyped flag or wrong TLS settings.`,
		Example: `  zooctl health -z zk1,zk2,zk3
  zooctl health -z zk.example.com --discover
  zooctl health --context prod -o nagios`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(spec.Formats(monitoring.FormatPrometheus, monitoring.FormatNagios), spec.Exits(exit.No)),
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, v, err := examine(cmd.Context(), a, p)
			switch {
			case err != nil && a.Output == monitoring.FormatNagios:
				return monitoring.Unknown(a.Out, a.Explain(err).Reason)
			case err != nil:
				return err
			case a.Output == monitoring.FormatNagios:
				return monitoring.Nagios(a.Out, int(v.Level), summary(s, v), performance(s))
			case a.Output == monitoring.FormatPrometheus:
				if _, err := io.WriteString(a.Out, metricsOf(s, v)); err != nil {
					return err
				}
			default:
				if err := showHealth(a, s, v); err != nil {
					return err
				}
			}
			return cli.Exit(min(int(v.Level), 1))
		},
	}
	p.flags(cmd.Flags())
	return cmd
}

func examine(ctx context.Context, a *cli.App, p sources) (*health.Picture, health.Verdict, error) {
	m, err := monitor(ctx, a, p)
	if err != nil {
		return nil, health.Verdict{}, err
	}
	defer m.Close()
	s, v := m.Examine(ctx)
	return s.Picture(), v, ctx.Err()
}
