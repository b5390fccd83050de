package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/localcluster"
)

func newClusterUse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use NAME",
		Short: "Make a local cluster the default",
		Long:  `Make a local cluster the default for later commands.`,
		Example: `  zooctl cluster use dev
  zooctl cluster use test && zooctl ls /`,
		Annotations:       spec.LocalCluster(spec.Word),
		ValidArgsFunction: cli.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			return onCluster(a, cmd, args, func(context.Context, *localcluster.Cluster, string) error {
				err := setCurrentCluster(a, args[0])
				if override := target.DefaultOverride(a.Shell.Getenv, a.Shell.InShell, cli.Ensemble{Cluster: args[0]}); err == nil && override != "" {
					a.IO.Notice("the default is now cluster " + args[0] + override)
				}
				return err
			})
		},
	}
}
