package admin

import (
	"context"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// sources are the places to ask besides the client ports of --servers.
type sources struct {
	admin, metrics uint16 // HTTP ports with metrics that the client port does not provide
	discover       bool
}

// sourcesHelp explains the flags.
const sourcesHelp = `--discover also asks the members that the servers name. Servers allow few four-letter words
unless 4lw.commands.whitelist names more. --admin-port and --metrics-port ask for the rest
where their AdminServers and Prometheus do.`

func (p *sources) flags(flags *pflag.FlagSet) {
	p.adminFlag(flags)
	p.discoverFlag(flags)
	flags.Uint16Var(&p.metrics, "metrics-port", 0, "also ask for Prometheus' metrics at port `N` of each server; 7000 is its usual one")
}

func (p *sources) adminFlag(flags *pflag.FlagSet) {
	flags.Uint16Var(&p.admin, "admin-port", 0, "also ask the AdminServer at port `N` of each server; 8080 is its usual one")
}

func (p *sources) discoverFlag(flags *pflag.FlagSet) {
	flags.BoolVar(&p.discover, "discover", false, "also ask the members that the servers' configuration names")
}

func (p *sources) config(cfg ops.Config) health.Config {
	return health.Config{Ensemble: cfg, AdminPort: int(p.admin), MetricsPort: int(p.metrics), Discover: p.discover}
}

// monitor returns a Monitor of the ensemble of the line.
func monitor(ctx context.Context, a *cli.App, p sources) (*health.Monitor, error) {
	cfg, err := a.DialConfig(ctx, 0)
	if err != nil {
		return nil, err
	}
	return health.NewMonitor(p.config(cfg)), nil
}
