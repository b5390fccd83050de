package cluster

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

const (
	listClusterServers hints.Hint = "this command works only on local clusters that zooctl has started; run `zooctl cluster ls` to list those clusters and their servers"
	nameCluster        hints.Hint = "select a local cluster with --cluster NAME; run `zooctl cluster ls` to list the clusters"
	showServers        hints.Hint = "run `zooctl cluster status {name}` to list the servers"
	listSessions       hints.Hint = "run `zooctl --cluster {name} sessions` to list the sessions"
)

// clusterSelection identifies the local cluster that a command should act on.
type clusterSelection struct {
	name string
	// guessReason, if not empty, explains why name is only a guess. A guess is enough to start or show a
	// cluster, but not to delete it or inject faults.
	guessReason string
	conflict    string // describes environment variables that name different ensembles
}

func (s clusterSelection) warnOfConflict(a *cli.App) {
	if s.conflict != "" {
		a.IO.ErrorWarning(s.conflict + "; using cluster " + s.name)
	}
}

// selectCluster returns the local cluster that a command should act on. A name in args takes precedence.
// Otherwise the cluster is derived from the ensemble that the flags, the environment or the saved default
// select. If that ensemble is not a local cluster, the result is a guess, or an error if a flag selected it.
func selectCluster(a *cli.App, args []string) (clusterSelection, error) {
	if len(args) > 0 && args[0] == "" {
		return clusterSelection{}, &cli.UsageError{Reason: "the cluster name must not be empty"}
	}
	if len(args) > 0 {
		return clusterSelection{name: args[0]}, nil
	}

	chosen, err := selectClusterByEnsemble(a)
	// A missing cluster has its own error.
	if conflict := a.Sessions.EnsembleConflict(); conflict != "" && clusterExists(chosen.name) {
		// These commands cannot act on a remote ensemble, so only another local cluster makes the target ambiguous.
		chosen.conflict = conflict
		if chosen.guessReason != "" || target.ConflictsWithLocalCluster(a.Shell.Getenv) {
			chosen.guessReason = conflict
		}
	}
	return chosen, err
}

func selectClusterByEnsemble(a *cli.App) (clusterSelection, error) {
	c, err := a.Sessions.ChosenEnsemble()
	switch {
	case err == nil && c.Cluster != "" && hasEmptyClusterEnvVar(a):
		return clusterSelection{name: c.Cluster, guessReason: "ZOOCTL_CLUSTER is set, but empty"}, nil
	case err != nil || c.Cluster != "":
		return clusterSelection{name: c.Cluster}, err
	case c.Servers != "":
		return selectClusterByServers(a, c.Servers)
	case c.Context != "":
		return selectClusterByContext(a, c.Context)
	}

	former, err := a.Shell.Dirs().Former()
	// If the default cluster was used last, it may have kept its data.
	if former == localcluster.DefaultName && !a.Shell.InShell {
		return clusterSelection{name: former}, err
	}
	return clusterSelection{name: localcluster.DefaultName, guessReason: "no cluster is in use"}, err
}

// hasEmptyClusterEnvVar reports whether ZOOCTL_CLUSTER is set but empty, and nothing else selects an
// ensemble. This happens when ZOOCTL_CLUSTER=$(zooctl cluster up --unique) fails.
func hasEmptyClusterEnvVar(a *cli.App) bool {
	name, set := os.LookupEnv("ZOOCTL_CLUSTER")
	return set && name == "" && !target.IsSelectedByEnv(a.Shell.Getenv) && a.Line.Ensemble.Count() == 0 && !a.Shell.Interactive
}

// selectClusterByContext returns the local cluster that corresponds to a context (a named set of connection
// settings).
func selectClusterByContext(a *cli.App, name string) (clusterSelection, error) {
	if named, _ := a.Sessions.NamedEnsemble(name); named.Cluster != "" {
		return clusterSelection{name: named.Cluster}, nil
	}

	settings, _ := a.Shell.Dirs().Context(name) // an unreadable context has no servers
	cluster, _ := clusterWithServers(strings.Join(settings.Servers, ","))
	isFlag := a.Line.Ensemble.Context != ""
	switch {
	case isFlag && cluster == "":
		return clusterSelection{}, &cli.Failure{Op: "--context", Path: name, Err: &cli.UsageError{Reason: "the command needs a local cluster: specify its name as an argument or with --cluster"}}
	case isFlag:
		return clusterSelection{name: cluster}, nil
	case cluster == "":
		return clusterSelection{name: localcluster.DefaultName, guessReason: "the selected context " + name + " is not a local cluster"}, nil
	case cluster != localcluster.DefaultName:
		// Scripts rely on up, status, env and logs using the default cluster "dev" in this case. If down used
		// the context's cluster instead, "down; up" would delete one cluster and start another.
		return clusterSelection{name: localcluster.DefaultName, guessReason: "the context " + name + " points to cluster " + cluster + ", but the default cluster is dev, so the target is ambiguous"}, nil
	}
	return clusterSelection{name: cluster}, nil
}

// clusterWithServers returns the name of the local cluster that runs any server in the given connection
// string, or "" if there is none.
func clusterWithServers(servers string) (string, error) {
	addrs, _, err := ops.ParseServers(servers)
	if err != nil {
		return "", err
	}
	return localcluster.WithServer(addrs)
}

func selectClusterByServers(a *cli.App, servers string) (clusterSelection, error) {
	name, err := clusterWithServers(target.BehindProxy(a.Shell.Getenv, servers))
	if a.Line.Ensemble.Servers != "" {
		if err == nil && name == "" {
			err = localcluster.ErrNoCluster
		}
		if err != nil {
			return clusterSelection{}, &cli.Failure{Op: "--servers", Path: target.RedactServers(servers), Err: err, Hint: listClusterServers.With()}
		}
		return clusterSelection{name: name}, nil
	}

	named := ""
	if servers == a.Shell.Getenv("ZOOCTL_SERVERS") {
		named = a.Shell.Getenv("ZOOCTL_CLUSTER")
	}

	switch {
	// Trust the name, because a newer cluster may have reused the deleted cluster's ports.
	case named != "" && !clusterExists(named):
		return clusterSelection{name: named}, nil
	case name != "":
		return clusterSelection{name: name}, nil
	}
	return clusterSelection{name: cmp.Or(named, localcluster.DefaultName), guessReason: "the servers in use, " + servers + ", do not belong to a local cluster"}, nil
}

func clusterExists(name string) bool {
	c, err := localcluster.Open(name)
	if err == nil {
		_, err = c.Size()
	}
	return err == nil
}

// openCluster opens the selected cluster. In the shell of 'zooctl demo', the default is the demo's own
// cluster.
func openCluster(a *cli.App, args []string) (*localcluster.Cluster, clusterSelection, error) {
	if demo := a.Shell.Demo; demo != nil && len(args) == 0 && a.Line.Ensemble.Count() == 0 {
		return demo, clusterSelection{name: "of the demo"}, nil
	}
	chosen, err := selectCluster(a, args)
	if err != nil {
		return nil, clusterSelection{}, err
	}
	c, err := localcluster.Open(chosen.name)
	return c, chosen, err
}

// clusterFunc performs a command's operation on one cluster.
type clusterFunc func(ctx context.Context, c *localcluster.Cluster, name string) error

// onCluster runs f on the selected cluster, within --timeout.
func onCluster(a *cli.App, cmd *cobra.Command, args []string, f clusterFunc) error {
	c, chosen, err := openCluster(a, args)
	chosen.warnOfConflict(a)
	return runClusterFunc(a, cmd, c, chosen.name, err, f)
}

// onUnambiguousCluster is like onCluster, but fails if the selected cluster is only a guess. Commands that
// delete a cluster or inject faults use it to avoid damaging the wrong cluster.
func onUnambiguousCluster(a *cli.App, cmd *cobra.Command, args []string, f clusterFunc) error {
	c, chosen, err := openCluster(a, args)
	if err == nil && chosen.guessReason == "" && len(args) == 0 && c != a.Shell.Demo {
		if newer := newerUnselectedCluster(a, c, chosen.name); newer != "" {
			chosen.guessReason = "cluster " + chosen.name + " is the default, but " + newer + " was started later with --unique, so the target is ambiguous"
		}
	}

	if chosen.guessReason != "" {
		return &cli.Failure{
			Op:   cli.CommandName(cmd),
			Err:  errtext.New(localcluster.ErrNoCluster, "%s", chosen.guessReason),
			Hint: nameCluster.With(),
		}
	}

	chosen.warnOfConflict(a)
	return runClusterFunc(a, cmd, c, chosen.name, err, f)
}

// runClusterFunc runs f on c within --timeout, unless opening the cluster failed with openErr. It adds the
// command, the cluster name and a hint to any error.
func runClusterFunc(a *cli.App, cmd *cobra.Command, c *localcluster.Cluster, name string, openErr error, f clusterFunc) error {
	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	err := openErr
	if err == nil {
		err = f(ctx, c, name)
	}

	switch {
	case c == a.Shell.Demo: // the demo's cluster has no name to put in a hint
	case errors.Is(err, localcluster.ErrNoNode):
		return &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err, Hint: showServers.With(name)}
	case errors.Is(err, localcluster.ErrNoSession):
		return &cli.Failure{Op: cli.CommandName(cmd), Path: name, Err: err, Hint: listSessions.With(name)}
	}
	return cli.ClusterError(ctx, cmd, name, err)
}
