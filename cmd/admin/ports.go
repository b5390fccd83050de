package admin

import (
	"context"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops/health"
)

// ports are the HTTP ports with metrics that the client port does not provide.
type ports struct{ admin, metrics uint16 }

// portsHelp explains the port flags.
const portsHelp = `Servers allow few four-letter words unless 4lw.commands.whitelist names more. --admin-port
and --metrics-port ask for the rest where their AdminServers and Prometheus do.`

func (p *ports) flags(flags *pflag.FlagSet) {
	p.adminFlag(flags)
	flags.Uint16Var(&p.metrics, "metrics-port", 0, "also ask for Prometheus' metrics at port `N` of each server; 7000 is its usual one")
}

func (p *ports) adminFlag(flags *pflag.FlagSet) {
	flags.Uint16Var(&p.admin, "admin-port", 0, "also ask the AdminServer at port `N` of each server; 8080 is its usual one")
}

// monitor returns a Monitor of the ensemble of the line.
func monitor(ctx context.Context, a *cli.App, p ports) (*health.Monitor, error) {
	cfg, err := a.DialConfig(ctx, 0)
	if err != nil {
		return nil, err
	}
	return health.NewMonitor(health.Config{Ensemble: cfg, AdminPort: int(p.admin), MetricsPort: int(p.metrics)}), nil
}
