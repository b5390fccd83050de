package cluster

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/localcluster"
)

// completionTimeout limits how long tab completion waits for the cluster status.
const completionTimeout = 2 * time.Second

// completeNodes suggests the server IDs of the target cluster, and selectors such as "leader" and "all".
func completeNodes(a *cli.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		var found []string
		for _, n := range nodesForCompletion(cmd.Context(), a) {
			if !slices.Contains(args, strconv.Itoa(n.ID)) {
				found = append(found, fmt.Sprintf("%d\t%s %s", n.ID, n.State, n.Address))
			}
		}

		for s := range strings.FieldsSeq(localcluster.Selectors) {
			if s[0] >= 'a' && s[0] <= 'z' { // skip the example IDs in Selectors
				found = append(found, s)
			}
		}

		return slices.DeleteFunc(found, func(s string) bool { return !strings.HasPrefix(s, word) }), cobra.ShellCompDirectiveNoFileComp
	}
}

// nodesForCompletion returns the servers of the selected cluster, or nil if its status cannot be read.
func nodesForCompletion(ctx context.Context, a *cli.App) []localcluster.NodeStatus {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	c, _, err := openCluster(a, nil)
	if err != nil {
		return nil
	}
	status, err := c.Status(ctx)
	if err != nil {
		return nil
	}
	return status.Nodes
}

// completeGroups is like completeNodes, but completes the last element of a comma-separated list of servers.
func completeGroups(a *cli.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		cut := strings.LastIndexByte(word, ',') + 1
		found, directive := completeNodes(a)(cmd, args, word[cut:])
		for i := range found {
			found[i] = word[:cut] + found[i]
		}
		return found, directive
	}
}
