package cluster

import (
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/localcluster"
)

// maxServerID is the highest server ID that a local cluster can have.
const maxServerID = 9

func newClusterLogs(a *cli.App) *cobra.Command {
	var follow bool
	cmd := &cobra.Command{
		Use:     "logs [-f] [NAME] [SERVER…]",
		Aliases: []string{"log"},
		Short:   "Print the logs of servers",
		Long: `Print the logs of a local cluster's servers, even if they are down.

NAME selects the cluster, as in 'cluster logs dev leader'. If the name is also a SERVER, such as 1
or all, use --cluster.`,
		Example: `  zooctl cluster logs 2
  zooctl cluster logs -f`,
		Annotations: spec.LocalCluster(spec.Word.ZeroOrMore()),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
			servers, directive := completeNodes(a)(cmd, args, word)
			clusters, _ := cli.CompleteClusters(cmd, args, word)
			return append(servers, clusters...), directive
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var name []string
			if len(args) > 0 && !isServerWord(args[0], maxServerID) && clusterExists(args[0]) {
				name, args = args[:1], args[1:]
			}

			c, chosen, err := openCluster(a, name)
			if err != nil {
				return cli.ClusterError(cmd.Context(), cmd, chosen.name, err)
			}
			ids, err := selectedServerIDs(cmd, c, args)
			if err != nil {
				return cli.ClusterError(cmd.Context(), cmd, chosen.name, err)
			}

			type line = localcluster.LogLine
			return a.IO.Print(render.Stream[line]{
				Events: c.Logs(cmd.Context(), ids, follow),
				Columns: []render.Column[line]{
					{Name: "server", Cell: func(l line) any { return l.Server }},
					{Name: "line", Cell: func(l line) any { return l.Line }},
				},
			})
		},
	}

	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new lines")

	return cmd
}

// selectedServerIDs returns the IDs of the servers that the arguments in words select. Each argument is an
// ID, "leader", "followers" or "all". An empty list selects all servers.
func selectedServerIDs(cmd *cobra.Command, c *localcluster.Cluster, words []string) ([]int, error) {
	size, err := c.Size()
	if err != nil {
		return nil, err
	}

	status := localcluster.Status{}
	if slices.Contains(words, "leader") || slices.Contains(words, "followers") {
		if status, err = c.Status(context.WithoutCancel(cmd.Context())); err != nil {
			return nil, err
		}
	}

	var ids []int
	for id := 1; id <= size; id++ {
		state := ""
		if len(status.Nodes) >= id {
			state = status.Nodes[id-1].State
		}
		if len(words) == 0 || slices.ContainsFunc(words, func(w string) bool {
			return w == strconv.Itoa(id) || w == "all" || (w == "leader" && (state == "leader" || state == "standalone")) || (w == "followers" && state == "follower")
		}) {
			ids = append(ids, id)
		}
	}

	for _, w := range words {
		if isServerWord(w, size) {
			continue
		}
		return nil, cli.UsageErrorf(cmd, "%s is not a server: expected 1 to %d, leader, followers or all, optionally after the name of an existing cluster", w, size)
	}
	return ids, nil
}

// isServerWord reports whether word selects servers in a cluster of the given size.
func isServerWord(word string, size int) bool {
	n, err := strconv.Atoi(word)
	return (err == nil && n >= 1 && n <= size) || slices.Contains([]string{"all", "leader", "followers"}, word)
}
