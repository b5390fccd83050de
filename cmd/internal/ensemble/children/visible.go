package children

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Visible removes the keeper from the names of children.
func Visible(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return name == recipelayout.Keeper })
}

// MaxWalked is how many znodes a command reads to find the keepers in what it counts. Monitors count large subtrees
// every few seconds, and rely on that being cheap.
const MaxWalked = 1000

// Counter is [ops.Conn.Count] without keepers.
type Counter struct {
	Walkable int // how many more znodes it may read; of a larger subtree it leaves out only the keeper of the root
}

// Count returns the number of znodes below path.
func (c *Counter) Count(ctx context.Context, conn *ops.Conn, path string) (int, error) {
	n, err := conn.Count(ctx, path)
	if err != nil || n == 0 {
		return n, err
	}
	ctx = ops.WithPace(ctx, ops.Pace{}) // Walkable is the limit
	found, err := conn.ReadAll(ctx, []string{path, ops.Join(path, recipelayout.Keeper)}, ops.Want{Stat: true})
	if err != nil {
		return 0, err
	}
	if n > c.Walkable || n == int(found[0].Stat.NumChildren) { // without grandchildren, there is no other keeper
		if found[1].Err == nil {
			n--
		}
		return n, nil
	}
	c.Walkable -= n
	for v, err := range conn.Scan(ctx, path, ops.ScanOptions{}) {
		if err != nil {
			return 0, err
		}
		if v.Depth > 0 && recipelayout.IsKeeper(v.Path) {
			n--
		}
	}
	return max(n, 0), nil
}
