package election

import (
	"context"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Candidates returns the leader of the election at path, followed by the standbys in the order in which they would
// take over. Who is the candidate's ID, as in [Leader]. The result is empty if there is no leader.
func Candidates(ctx context.Context, c *ops.Conn, path string) ([]recipes.Queued, error) {
	all, err := recipes.Contenders(ctx, c, path)
	for i, q := range all {
		all[i].Who = newLeader(q.Node, []byte(q.Who), q.Stat).ID
	}
	return all, err
}
