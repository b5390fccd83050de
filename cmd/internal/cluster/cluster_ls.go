package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/localcluster"
)

// listedCluster is a row of 'cluster ls'.
type listedCluster struct {
	localcluster.Status

	State string `json:"state"`
}

func clusterStateCell(s localcluster.Status) render.State {
	switch {
	case s.Problem != "":
		return render.State{Word: "broken", Bad: true}
	case s.Up && !slices.ContainsFunc(s.Nodes, func(n localcluster.NodeStatus) bool { return serverStateCell(n.State).Good }):
		return render.State{Word: "no-quorum", Bad: true}
	case s.Up:
		return render.State{Word: "up", Good: true}
	}
	return render.State{Word: "down"}
}

func newClusterLs(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List your ensembles on this machine",
		Long: `List your local clusters. An asterisk marks the current cluster.

The state is up, down, broken or no-quorum. The no-quorum state means that the cluster is running
but cannot serve clients. Use the age column to spot clusters left behind by cancelled jobs. When
output is piped, -o wide adds the creation time.

In JSON and YAML output, check the "state" field. The "up" field is true whenever the cluster's
supervisor process is running, even without a quorum.`,
		Example: `  zooctl cluster ls
  zooctl cluster ls -o json`,
		Annotations: spec.LocalCluster(spec.IfEmpty("no local clusters")),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runClusterLs(a, cmd)
		},
	}
}

// runClusterLs lists the local clusters.
func runClusterLs(a *cli.App, cmd *cobra.Command) error {
	type status = listedCluster
	list, err := localcluster.List(cmd.Context())
	if err != nil {
		return err
	}
	current, err := a.Shell.Dirs().Current()
	if err != nil {
		return err
	}

	rows := make([]status, len(list))
	for i, s := range list {
		rows[i] = status{s, clusterStateCell(s).Word}
	}

	return a.IO.Print(render.Table[status]{
		Rows: render.Rows(rows),
		Columns: []render.Column[status]{
			{Name: "name", Cell: func(s status) any { return s.Name }},
			{
				Name: "used",
				Cell: func(s status) any {
					if s.Name == current.Cluster {
						return "*"
					}
					return "-"
				},
			},
			{Name: "engine", Cell: func(s status) any { return cmp.Or(s.Engine, "-") }},
			{Name: "state", Cell: func(s status) any { return clusterStateCell(s.Status) }},
			{Name: "servers", Cell: func(s status) any { return cmp.Or(strings.Join(s.Servers, ","), s.Problem) }},
			// Hide the age in piped output unless -o wide is given, because scripts expect the servers in
			// the last column.
			{Name: "age", Wide: !a.IO.Terminal, Cell: func(s status) any { return render.Age(s.Created) }},
		},
	})
}
