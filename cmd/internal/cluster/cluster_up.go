package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
)

const (
	healCluster      hints.Hint = "run `zooctl cluster heal {name}` to resume paused servers and remove partitions"
	stayInForeground hints.Hint = "to keep a server in the foreground, see `zooctl server --help`"
	movePorts        hints.Hint = "a cluster keeps its ports across restarts: stop the program that uses this port, or change the ports with `zooctl cluster up {name} --ports PORTS`"
)

// clusterUpFlags holds the flags of 'cluster up'.
type clusterUpFlags struct {
	cluster localcluster.Spec
	unique  bool
}

func newClusterUp(a *cli.App) *cobra.Command {
	var f clusterUpFlags
	cmd := &cobra.Command{
		Use:        "up [NAME]",
		Aliases:    []string{"create"},
		SuggestFor: []string{"start", "new", "init"},
		Short:      "Start an ensemble and wait until it is ready",
		Long: `Start an ensemble on this machine, wait until it is ready, and make it the default.

The cluster keeps running until you run 'cluster down', even if you log out. If the cluster already
exists, its stopped servers are restarted with their data. Repeating --seed with the same content
keeps the current data, and other content is rejected. Pauses and partitions remain, and zooctl
warns if they leave the cluster without a quorum.

The servers listen on 127.0.0.1. Client ports start at 2181, unless those ports are in use or you
pass --unique. After 'down --keep-data', the cluster keeps its address and ports, and by default
other clusters avoid those ports. To change them without losing data, start the cluster again with
--ports or --listen.

-o env prints shell code for eval that sets the same environment variables as 'cluster run'. If the
cluster fails to start, the printed code makes your script exit.`,
		Example: `  zooctl cluster up -n 3
  zooctl cluster up copy --seed prod:/app
  zooctl cluster up real --engine apache --dist /opt/zookeeper
  # Give each parallel job its own cluster.
  eval "$(zooctl cluster up --unique -o env)"; make test; zooctl cluster down`,
		Annotations:       spec.LocalCluster(spec.Word.Optional(), spec.Formats(render.FormatEnv)),
		ValidArgsFunction: cli.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().IntVarP(&f.cluster.Size, "size", "n", 0, "start `N` servers (default 3)")
	cmd.Flags().BoolVar(&f.unique, "unique", false, "generate and print an unused cluster name, and do not change the default ensemble")
	addClusterSpecFlags(a, cmd, &f.cluster)

	return cmd
}

// run starts the cluster unless it is running, and prints its servers.
func (f *clusterUpFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if err := f.chooseName(a, cmd, args); err != nil {
		return err
	}
	if cmd.Flags().Changed("size") && f.cluster.Size < 1 {
		return cli.UsageErrorf(cmd, "-n %d: an ensemble must have at least 1 server", f.cluster.Size)
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	source, err := locationflags.OpenSeed(ctx, a, cmd, &f.cluster)
	if err != nil && ctx.Err() == nil && locationflags.HasSeed(cmd) && clusterExists(f.cluster.Name) {
		return cli.UsageErrorf(cmd, "cluster %s exists, and the seed cannot be read (%s); omit --seed to start the cluster with its data",
			f.cluster.Name, strings.TrimPrefix(err.Error(), cli.CommandName(cmd)+": "))
	}
	if err != nil {
		return err
	}
	defer source.Close()

	status, wasRunning, err := localcluster.Up(ctx, f.cluster)
	if wasRunning {
		status = awaitElection(ctx, status)
		err = context.Cause(cmd.Context())
	}
	if err == nil && !f.unique { // parallel jobs must not change each other's current cluster
		err = setCurrentCluster(a, f.cluster.Name)
	}
	if err == nil && f.unique && a.IO.Output != render.FormatEnv {
		err = markUnselected(status)
	}

	if errors.Is(err, localcluster.ErrPortInUse) && f.cluster.Ports == nil {
		return &cli.Failure{Op: cli.CommandName(cmd), Path: f.cluster.Name, Err: err, Hint: movePorts.With(f.cluster.Name)}
	}
	if err != nil {
		return cli.ClusterError(ctx, cmd, f.cluster.Name, err)
	}

	if source.Skipped() {
		a.IO.Notice(fmt.Sprintf("cluster %s was already seeded from the same content, and keeps its current data", status.Name))
	}
	return f.report(a, status, wasRunning)
}

// chooseName sets the name of the cluster to start.
func (f *clusterUpFlags) chooseName(a *cli.App, cmd *cobra.Command, args []string) error {
	if f.unique && len(args) > 0 {
		return cli.UsageErrorf(cmd, "--unique cannot be used with a cluster name")
	}
	if f.unique {
		f.cluster.Name = localcluster.UniqueName()
		f.cluster.AnyPorts = true
		return nil
	}

	chosen, err := selectCluster(a, args)
	if err != nil {
		return err
	}
	chosen.warnOfConflict(a)
	f.cluster.Name = chosen.name
	return nil
}

// report prints the notices and the result for a cluster that is ready.
func (f *clusterUpFlags) report(a *cli.App, status localcluster.Status, wasRunning bool) error {
	printClusterReady(a, status, wasRunning, !f.unique)
	if os.Getpid() == 1 && !a.Shell.InShell {
		a.IO.Warn("warning: zooctl is PID 1, so the container stops and the servers are killed when this command exits; " + stayInForeground.With())
	}
	if f.cluster.Dist != "" && status.Engine != "apache" {
		a.IO.Notice(fmt.Sprintf("--dist is not used: the engine of cluster %s is %s", f.cluster.Name, status.Engine))
	}

	view := nodeTable(status)
	if f.unique {
		view = render.Text{Text: f.cluster.Name, Value: status}
	}
	return a.IO.Print(withEnvVariables(a, view, status))
}

// printClusterReady prints that a cluster is ready, and whether it has become the current ensemble.
func printClusterReady(a *cli.App, s localcluster.Status, wasRunning, current bool) {
	switch {
	case !canFormQuorum(s) || (wasRunning && !hasLeader(s)):
		a.IO.Warn(fmt.Sprintf("warning: cluster %s is running, but has no quorum and cannot serve clients; %s", s.Name, healCluster.With(s.Name)))
	case wasRunning:
		fmt.Fprintf(a.IO.Err, "cluster %s is up already\n", s.Name)
	default:
		fmt.Fprintf(a.IO.Err, "cluster %s is ready after %v\n", s.Name, s.ReadyIn.Round(time.Millisecond))
	}

	if current {
		fmt.Fprintf(a.IO.Err, "cluster %s is now the current ensemble%s\n", s.Name, target.DefaultOverride(a.Shell.Getenv, a.Shell.InShell, cli.Ensemble{Cluster: s.Name}))
	}
	warnIfExposed(a, s)
}
