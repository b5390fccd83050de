package admin

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/health"
)

// The formats of health that other commands do not have.
const (
	formatPrometheus = "prometheus"
	formatNagios     = "nagios"
)

func newHealth(a *cli.App) *cobra.Command {
	var p ports
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Judge an ensemble, with a line for each server",
		Long: `Health asks all servers at once and opens a session on each, to which a quorum must agree.
It prints a line for each server, and then the verdict: healthy; degraded, if clients can
work and something is wrong; or down. The exit status is 0 for healthy and 1 otherwise. The
answer comes within --connect-timeout.

` + portsHelp + `

-o prometheus prints metrics. -o nagios prints what plugins of Nagios do, and exits as they
do: 0 healthy, 1 degraded, 2 down, 3 not known, also for a mistyped flag.`,
		Example: `  zooctl health -z zk1,zk2,zk3
  zooctl health --context prod -o nagios`,
		GroupID:           cli.GroupHealth,
		Annotations:       cli.WithFormats(cli.Reads(1), formatPrometheus, formatNagios),
		Args:              cli.Exactly(0),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, v, err := examine(cmd.Context(), a, p)
			switch {
			case a.Output == formatNagios:
				return nagios(a, s, v, err)
			case err != nil:
				return err
			case a.Output == formatPrometheus:
				if _, err := io.WriteString(a.Out, metricsOf(s, v)); err != nil {
					return err
				}
			default:
				if err := a.Print(report(s, v)); err != nil {
					return err
				}
				warnOfMissingMetrics(a, s)
			}
			return cli.Exit(min(int(v.Level), 1))
		},
	}
	p.flags(cmd.Flags())
	failAsPlugin(a, cmd)
	return cmd
}

func examine(ctx context.Context, a *cli.App, p ports) (*health.Sample, health.Verdict, error) {
	m, err := monitor(ctx, a, p)
	if err != nil {
		return nil, health.Verdict{}, err
	}
	defer m.Close()
	s, v := m.Examine(ctx)
	return s, v, ctx.Err()
}

// shownBy lists the metrics that only one four-letter word provides.
var shownBy = map[string]string{"srvr": "role, zxid and latency", "mntr": "watches, size and fsync times"}

// warnOfMissingMetrics names the metrics that servers did not report, once for each reason.
func warnOfMissingMetrics(a *cli.App, s *health.Sample) {
	servers := map[health.Unseen][]string{}
	var all []health.Unseen
	for _, x := range s.Servers {
		for _, u := range x.Unseen {
			if shownBy[u.What] == "" {
				continue
			}
			if servers[u] == nil {
				all = append(all, u)
			}
			servers[u] = append(servers[u], x.Address)
		}
	}
	for _, u := range all {
		a.Notice(fmt.Sprintf("not seen of %s: %s, which take the word %s: %s", strings.Join(servers[u], ", "), shownBy[u.What], u.What, u.Why))
	}
	if n := s.Unasked(); n > 0 {
		a.Notice(fmt.Sprintf("servers of the ensemble that were not asked: %d; --servers names those to ask", n))
	}
}

// report shows a line for each server and then the verdict.
func report(s *health.Sample, v health.Verdict) render.View {
	return render.Parts{Value: healthOf(s, v), Views: []render.View{
		render.Table[health.Server]{Rows: render.Rows(s.Servers), Columns: serverColumns},
		render.Table[health.Trouble]{Rows: render.Rows(verdictLines(v)), Columns: []render.Column[health.Trouble]{
			{Name: "verdict", Cell: func(t health.Trouble) any {
				return render.State{Word: t.Level.String(), Good: t.Level == health.Healthy, Bad: t.Level != health.Healthy}
			}},
			{Name: "server", Cell: func(t health.Trouble) any { return orDash(t.Server) }},
			{Name: "reason", Cell: func(t health.Trouble) any { return orDash(t.What) }},
		}},
	}}
}

// verdictLines returns a line for each problem, or one line if the ensemble is healthy.
func verdictLines(v health.Verdict) []health.Trouble {
	if len(v.Troubles) == 0 {
		return []health.Trouble{{}}
	}
	return v.Troubles
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

var serverColumns = []render.Column[health.Server]{
	{Name: "server", Cell: func(s health.Server) any { return s.Address }},
	{Name: "role", Cell: func(s health.Server) any { return role(s) }},
	{Name: "zxid", Cell: func(s health.Server) any {
		if s.Zxid == 0 {
			return "-"
		}
		return render.Hex(s.Zxid)
	}},
	figure("latency", health.AvgLatency),
	figure("outstanding", health.Outstanding),
	figure("connections", health.Connections),
	figure("watches", health.Watches),
	figure("znodes", health.Znodes),
	{Name: "size", Cell: func(s health.Server) any {
		if size, ok := s.Metrics[health.DataSize]; ok {
			return render.Size(size)
		}
		return "-"
	}},
	figure("fsync", health.AvgFsync),
	wide(figure("requests", health.Received)),
	{Name: "session", Wide: true, Cell: func(s health.Server) any { return render.Span(s.Opened) }},
	{Name: "version", Wide: true, Cell: func(s health.Server) any { return orDash(s.Version) }},
}

func wide(c render.Column[health.Server]) render.Column[health.Server] {
	c.Wide = true
	return c
}

// figure is a column for one of the metrics. Latencies are in milliseconds.
func figure(name, metric string) render.Column[health.Server] {
	return render.Column[health.Server]{Name: name, Cell: func(s health.Server) any {
		v, ok := s.Metrics[metric]
		switch {
		case !ok:
			return "-"
		case slices.Contains([]string{health.AvgLatency, health.AvgFsync}, metric):
			return fmt.Sprintf("%.1fms", v)
		}
		return int64(v)
	}}
}

// role returns the role of a server, or "down" if it accepts no session.
func role(s health.Server) render.State {
	if s.Err != nil {
		return render.State{Word: "down", Bad: true}
	}
	return render.State{Word: orDash(string(s.Role)), Bad: s.Role == health.ReadOnly}
}
