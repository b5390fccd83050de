package children

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Visible removes the keeper from the names of children.
func Visible(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return name == recipelayout.Keeper })
}

// MaxWalked is the size of the largest subtree that Count searches for keepers. Monitors count large ones every few
// seconds, and rely on that being cheap.
const MaxWalked = 10_000

// Count is [ops.Conn.Count] without keepers. Of more than [MaxWalked] znodes it leaves out only that of path itself.
func Count(ctx context.Context, conn *ops.Conn, path string) (int, error) {
	n, err := conn.Count(ctx, path)
	if err != nil || n == 0 {
		return n, err
	}
	found, err := conn.ReadAll(ctx, []string{path, ops.Join(path, recipelayout.Keeper)}, ops.Want{Stat: true})
	if err != nil {
		return 0, err
	}
	if n > MaxWalked || n == int(found[0].Stat.NumChildren) { // without grandchildren, there is no other keeper
		if found[1].Err == nil {
			n--
		}
		return n, nil
	}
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
