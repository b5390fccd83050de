package repl

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/seed"
	"github.com/zooctl/zooctl/localcluster"
)

// cleanupTimeout limits the time spent removing a demo's ensemble.
const cleanupTimeout = 20 * time.Second

// demoFlags holds the flags of demo.
type demoFlags struct {
	cluster localcluster.Spec
	empty   bool
}

func newDemo(a *cli.App) *cobra.Command {
	f := demoFlags{cluster: localcluster.Spec{Name: "demo"}}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Open a shell on a temporary ensemble",
		Long: `Try zooctl in a shell on a temporary ensemble, without installing or configuring a server.

The ensemble starts with sample data below /shop: a configuration, a group, a held lock and a queue.
If the demo runs on a terminal, other terminals can connect with --cluster demo. If you pipe commands
to stdin, they stop at the first failure. The demo removes all its processes and files when it exits,
even after a signal.`,
		Example: `  zooctl demo
  zooctl demo --seed disk:/backups/zookeeper --at 12:00
  printf 'create /a hello\nget /a\n' | zooctl demo -n 1`,
		GroupID:     cli.GroupCluster,
		Annotations: spec.LocalCluster(spec.HelpTopic("keys")),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.run(a, cmd)
		},
	}

	cmd.Flags().IntVarP(&f.cluster.Size, "size", "n", 3, "start `N` servers")
	cmd.Flags().StringVar(&f.cluster.Engine, "engine", "embedded", "`ENGINE`: the server to run: embedded or apache")
	spec.Choices(cmd.Flags(), "engine", "embedded", "apache")
	spec.FileVar(cmd.Flags(), &f.cluster.Dist, "dist", "", "use the Apache distribution in `DIR`")
	cmd.Flags().BoolVar(&f.empty, "empty", false, "start without the sample data")
	locationflags.AddSeedFlags(cmd)

	return cmd
}

// run starts a temporary ensemble, opens a shell on it, and removes the ensemble when the shell exits.
func (f *demoFlags) run(a *cli.App, cmd *cobra.Command) error {
	if a.Shell.InShell {
		return cli.UsageErrorf(cmd, "this command opens its own zooctl shell, and cannot start a shell inside a shell")
	}
	if a.Line.Ensemble.Count() > 0 {
		return cli.UsageErrorf(cmd, "this command starts its own ensemble and cannot be used with --servers, --cluster or --context")
	}
	if f.cluster.Size < 1 {
		return cli.UsageErrorf(cmd, "-n %d: an ensemble must have at least 1 server", f.cluster.Size)
	}
	if f.empty && locationflags.HasSeed(cmd) {
		return cli.UsageErrorf(cmd, "--empty and --seed cannot be used together")
	}

	source, err := locationflags.OpenSeed(cmd.Context(), a, cmd, &f.cluster)
	if err != nil {
		return err
	}

	cluster, status, connectFlag, err := startDemo(cmd.Context(), f.cluster, a.IO.CanPrompt && a.IO.Terminal)
	source.Close()
	if err != nil {
		return cli.ClusterError(cmd.Context(), cmd, "", err)
	}

	a.Shell.Demo = cluster
	a.Sessions.UseEnsemble(cli.Ensemble{Servers: strings.Join(status.Servers, ",")})
	code := runDemo(cmd.Context(), a, status, connectFlag, !f.empty && !locationflags.HasSeed(cmd))
	a.Shell.Close()
	a.Shell.Demo = nil

	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), cleanupTimeout)
	defer cancel()
	if err := cluster.Down(ctx, false); err != nil {
		return cli.ClusterError(ctx, cmd, "", err)
	}
	return cli.Exit(code)
}

// startDemo starts the demo ensemble and returns, in connectFlag, the flag that other terminals use to reach
// it. If listed is set, it registers a named cluster in the user's state directory. Otherwise, or if that
// fails, it starts a temporary one.
func startDemo(ctx context.Context, wanted localcluster.Spec, listed bool) (c *localcluster.Cluster, s localcluster.Status, connectFlag string, err error) {
	if listed {
		wanted.Name = unusedName(wanted.Name)
		c, s, err = localcluster.Attached(ctx, wanted)
		if err == nil || ctx.Err() != nil {
			return c, s, "--cluster " + wanted.Name, err
		}
	}
	if c, s, err = localcluster.Temporary(ctx, wanted); err != nil {
		return nil, s, "", err
	}
	return c, s, "-z " + s.Servers[0], nil
}

// unusedName returns stem, with a numeric suffix if a cluster of that name exists.
func unusedName(stem string) string {
	name := stem
	for n := 2; ; n++ {
		if _, err := localcluster.Open(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s-%d", stem, n)
	}
}

// runDemo prints the greeting and runs the shell. withShop adds the sample application under /shop.
func runDemo(ctx context.Context, a *cli.App, s localcluster.Status, connectFlag string, withShop bool) int {
	if err := os.Mkdir(filepath.Join(s.Dir, cli.DemoRecords), 0o700); err != nil {
		return a.Reporter.Report(ctx, err)
	}
	suggestions := ""
	if withShop {
		leave, err := seed.OpenShop(ctx, s.Servers)
		if err != nil {
			return a.Reporter.Report(ctx, err)
		}
		defer leave()
		suggestions = seed.ShopSuggestions
	}
	if !a.IO.CanPrompt {
		return runPiped(ctx, a)
	}
	servers := fmt.Sprintf("%d servers are", len(s.Servers))
	if len(s.Servers) == 1 {
		servers = "1 server is"
	}
	// Not advice: this is a greeting, so the command in it is not a hint constant.
	fmt.Fprintf(a.IO.Err, "%s ready after %v at\n  %s\nIn another terminal: zooctl %s ls /\n%s",
		servers, s.ReadyIn.Round(time.Millisecond), strings.Join(s.Servers, ","), connectFlag, suggestions)
	// Not advice: this line continues the greeting.
	fmt.Fprintln(a.IO.Err, "Tab completes, 'help' explains, 'exit' ends the demo and removes all of it.")
	return runShell(ctx, a, "")
}
