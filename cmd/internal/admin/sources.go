package admin

import (
	"context"
	"strconv"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// sourceFlags select additional sources of server information, besides the client ports in --servers.
type sourceFlags struct {
	adminPort, metricsPort uint16 // HTTP ports of the AdminServer and the Prometheus endpoint; 0 if unused
	discover               bool
}

// sourcesHelp is the help paragraph shared by the commands that accept all of sourceFlags.
const sourcesHelp = `Servers reject most four-letter words that are not listed in
4lw.commands.whitelist. If statistics are missing for that reason, use --admin-port or
--metrics-port to read them over HTTP. Since ZooKeeper 3.10, --admin-port needs
admin.enableServer=true on the servers.`

func (f *sourceFlags) register(flags *pflag.FlagSet) {
	f.registerAdminPort(flags)
	f.registerDiscover(flags)
	flags.Uint16Var(&f.metricsPort, "metrics-port", 0, "also read Prometheus metrics at port `N`, usually 7000")
}

func (f *sourceFlags) registerAdminPort(flags *pflag.FlagSet) {
	flags.Uint16Var(&f.adminPort, "admin-port", 0, "also query each server's AdminServer on port `N`, usually 8080")
}

func (f *sourceFlags) registerDiscover(flags *pflag.FlagSet) {
	flags.BoolVar(&f.discover, "discover", false, "discover the other members of the ensemble and query them too")
}

// args returns the flags as arguments for another command.
func (f *sourceFlags) args() []string {
	var args []string
	if f.discover {
		args = append(args, "--discover")
	}
	if f.adminPort != 0 {
		args = append(args, "--admin-port", strconv.Itoa(int(f.adminPort)))
	}
	if f.metricsPort != 0 {
		args = append(args, "--metrics-port", strconv.Itoa(int(f.metricsPort)))
	}
	return args
}

// adminPortAdvice returns a suffix for a note on data that is missing for the given reason. It is empty unless the
// whitelist is the reason and the AdminServers were not asked.
func (f *sourceFlags) adminPortAdvice(why string) string {
	if f.adminPort != 0 {
		return ""
	}
	return sessions.AdminPortAdvice(why)
}

func (f *sourceFlags) healthConfig(cfg ops.Config) health.Config {
	return health.Config{Ensemble: cfg, AdminPort: int(f.adminPort), MetricsPort: int(f.metricsPort), Discover: f.discover}
}

// newEnsembleMonitor returns a health.Monitor for the selected ensemble.
func newEnsembleMonitor(ctx context.Context, a *cli.App, p sourceFlags) (*health.Monitor, error) {
	cfg, err := a.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return nil, err
	}
	return health.NewMonitor(p.healthConfig(cfg)), nil
}
