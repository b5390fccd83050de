package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
)

const endDemo hints.Hint = "cannot stop the demo ensemble from its own shell; it stops when you leave the shell with `exit`"

// clusterDownFlags holds the flags of 'cluster down'.
type clusterDownFlags struct {
	all, keepData bool
}

func newClusterDown(a *cli.App) *cobra.Command {
	var f clusterDownFlags
	cmd := &cobra.Command{
		Use:        "down [NAME]",
		SuggestFor: []string{"delete", "destroy", "rm", "remove"},
		Short:      "Stop an ensemble and delete its data",
		Long: `Stop a local cluster and delete its data.

Without NAME, only the current cluster is removed. After you remove the current cluster, commands
fail until you specify or select another ensemble.`,
		Example: `  zooctl cluster down
  zooctl cluster down --all`,
		Annotations:       spec.LocalCluster(spec.Word.Optional()),
		ValidArgsFunction: cli.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVar(&f.all, "all", false, "stop and remove all your local clusters")
	cmd.Flags().BoolVar(&f.keepData, "keep-data", false, "keep the data for the next 'cluster up'")

	return cmd
}

// run takes down one local cluster, or all of them.
func (f *clusterDownFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	if f.all {
		return f.takeAllDown(a, cmd, args)
	}

	return onUnambiguousCluster(a, cmd, args, func(ctx context.Context, c *localcluster.Cluster, name string) error {
		if c == a.Shell.Demo {
			return cli.UsageErrorf(cmd, "%s", endDemo.With())
		}
		if len(args) == 0 {
			if err := checkRequestedCluster(ctx, a, cmd, c, name); err != nil {
				return err
			}
		}

		return takeClusterDown(ctx, a, c, name, f.keepData)
	})
}

// takeAllDown takes down every local cluster. A failure does not stop it from trying the others.
func (f *clusterDownFlags) takeAllDown(a *cli.App, cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return cli.UsageErrorf(cmd, "--all cannot be used with a cluster name")
	}
	if a.Line.Ensemble.Cluster != "" {
		return cli.UsageErrorf(cmd, "--all cannot be used with --cluster")
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	list, err := localcluster.List(ctx)
	for _, s := range list {
		c, e := localcluster.Open(s.Name)
		if e == nil {
			e = takeClusterDown(ctx, a, c, s.Name, f.keepData)
		}
		err = errors.Join(err, cli.ClusterError(ctx, cmd, s.Name, e))
	}
	return err
}

// checkRequestedCluster fails if only a failed 'cluster env' selects the stopped cluster c, and the script has also
// used another cluster. Such a script has probably fallen back to the other one, and wants to keep the data of c.
func checkRequestedCluster(ctx context.Context, a *cli.App, cmd *cobra.Command, c *localcluster.Cluster, name string) error {
	// ZOOCTL_SERVERS selects a cluster by name only after a failed 'cluster env'.
	resolver := target.Resolver{Getenv: a.Shell.Getenv, Named: a.Line.Ensemble}
	selected, _ := resolver.Choose() // only the stored choice can fail
	if selected.Cluster != name || selected.Variable != "ZOOCTL_SERVERS" {
		return nil
	}

	rival := describeRivalCluster(a, c, name)
	if rival == "" {
		return nil
	}

	status, err := c.Status(ctx)
	isStopped := err == nil && !status.Up // Down reports a missing cluster, and can stop one that does not respond
	if !isStopped {
		return nil
	}

	return &cli.Failure{
		Op:   cli.CommandName(cmd),
		Err:  errtext.New(localcluster.ErrNoCluster, "a failed cluster env command has selected the stopped cluster %s, but %s, so the target is ambiguous", name, rival),
		Hint: nameCluster.With(),
	}
}

// describeRivalCluster says why the user may mean another cluster than c, or returns "".
func describeRivalCluster(a *cli.App, c *localcluster.Cluster, name string) string {
	named := a.Shell.Getenv("ZOOCTL_CLUSTER")
	if named != "" && named != name && clusterExists(named) {
		return "ZOOCTL_CLUSTER names cluster " + named
	}

	// An unreadable choice names no cluster.
	current, _ := a.Shell.Dirs().Current()
	former, _ := a.Shell.Dirs().Former()
	last := cmp.Or(unselectedSinceLastChoice(a, c), current.Cluster, former, name)
	if last != name {
		return "cluster " + last + " was used last"
	}
	return ""
}

func takeClusterDown(ctx context.Context, a *cli.App, c *localcluster.Cluster, name string, keepData bool) error {
	if err := c.Down(ctx, keepData); err != nil {
		return err
	}

	end := "its data is deleted"
	if keepData {
		end = "its data is kept"
	}
	fmt.Fprintf(a.IO.Err, "cluster %s is down; %s\n", name, end)

	if a.Shell.Ensemble.Cluster == name {
		a.Shell.Ensemble = cli.Ensemble{}
	}
	current, err := a.Shell.Dirs().Current()
	if err != nil || current.Cluster != name {
		return err
	}
	return a.Shell.Dirs().Retire(name)
}
