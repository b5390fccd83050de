package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/localcluster"
)

func newCluster(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "cluster",
		Short: "Run ensembles on this machine",
		Long: `Run ensembles on this machine for development and tests, and inject faults into them.

By default, a local cluster runs the ZooKeeper-compatible server embedded in zooctl, so there is
nothing to install. You can also use an installed Apache ZooKeeper.

These commands act on the current cluster, or on the cluster given by --cluster. If no cluster is
selected, up, status, env and logs use the cluster named "dev", while down and the fault commands
(such as kill) fail. SERVER is one of: ` + localcluster.Selectors + `.

down and the fault commands exit with code 66 (not found) if the cluster no longer exists, the
current ensemble is not a local cluster, environment variables name two local clusters, or
ZOOCTL_CLUSTER is set but empty. After 'up --unique' without -o env, these commands require an
explicit cluster name until you remove the new cluster or select a cluster.

A context that points at the servers of "dev" selects that cluster. A context that points at any
other local cluster selects it only if you pass --context NAME.`,
		Example: `  zooctl cluster up -n 3
  zooctl cluster kill leader`,
		GroupID: cli.GroupCluster,
	},
		newClusterUp(a), newClusterDown(a), newClusterLs(a), newClusterStatus(a), newClusterEnv(a), newClusterUse(a),
		newClusterStart(a), newClusterStop(a), newClusterKill(a), newClusterPause(a), newClusterResume(a),
		newClusterRestart(a), newClusterIsolate(a), newClusterPartition(a), newClusterLatency(a), newClusterHeal(a),
		newClusterExpire(a), newClusterDisconnect(a), newClusterLogs(a), newClusterRun(a), newClusterControl(a),
	)
}

// nodeTable returns the table of a cluster's servers.
func nodeTable(s localcluster.Status) render.View {
	type node = localcluster.NodeStatus
	return render.Listed[node]{
		Value: s,
		Rows:  render.Rows(s.Nodes),
		Columns: []render.Column[node]{
			{Name: "id", Cell: func(n node) any { return n.ID }},
			{Name: "server", Cell: func(n node) any { return n.Address }},
			{Name: "role", Cell: func(n node) any { return serverStateCell(n.State) }},
			{Name: "pid", Cell: func(n node) any { return numberOrDash(n.PID) }},
			{Name: "zxid", Cell: func(n node) any { return cmp.Or(n.Zxid, "-") }},
			{Name: "faults", Cell: func(n node) any { return cmp.Or(n.Faults(), "-") }},
			{Name: "version", Wide: true, Cell: func(n node) any { return cmp.Or(n.Version, "-") }},
		},
	}
}

func numberOrDash(n int) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

func serverStateCell(s string) render.State {
	switch s {
	case "leader", "follower", "standalone":
		return render.State{Word: s, Good: true}
	case "stopped":
		return render.State{Word: s}
	}
	return render.State{Word: s, Bad: true}
}

// setCurrentCluster makes the named cluster the default ensemble for later invocations. If the command runs
// in zooctl's shell, it switches that shell to the cluster too.
func setCurrentCluster(a *cli.App, name string) error {
	if a.Shell.InShell {
		a.Sessions.UseEnsemble(cli.Ensemble{Cluster: name})
	}
	return a.Shell.Dirs().Choose(config.Choice{Cluster: name})
}

// newNodeCommand sets up cmd to apply act to the servers that its arguments select.
func newNodeCommand(a *cli.App, cmd *cobra.Command, act func(c *localcluster.Cluster, ctx context.Context, nodes []string) (localcluster.Status, error)) *cobra.Command {
	cmd.ValidArgsFunction = completeNodes(a)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return onUnambiguousCluster(a, cmd, nil, printNodes(a, func(c *localcluster.Cluster, ctx context.Context) (localcluster.Status, error) {
			return act(c, ctx, args)
		}))
	}
	return cmd
}

// printNodes returns a clusterFunc that calls act and prints the resulting server states.
func printNodes(a *cli.App, act func(*localcluster.Cluster, context.Context) (localcluster.Status, error)) clusterFunc {
	return func(ctx context.Context, c *localcluster.Cluster, _ string) error {
		status, err := act(c, ctx)
		if err != nil {
			return err
		}
		return a.IO.Print(nodeTable(status))
	}
}
