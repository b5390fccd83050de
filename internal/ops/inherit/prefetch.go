package inherit

import (
	"context"
	"path"
	"sync"

	"github.com/zooctl/zooctl/internal/await"
)

// Prefetch calls inherited concurrently for one child of each parent in paths, and returns the results by parent. It
// skips a parent that comes earlier in paths, because that znode does not exist yet.
//
// Prefetch stops at the first error and returns what it has. The caller looks up the other parents when it needs them,
// and so reports the error for the right znode.
func Prefetch[ACL any](ctx context.Context, paths []string, inherited func(ctx context.Context, path string) (ACL, error)) map[string]ACL {
	var children []string
	seen := make(map[string]bool)
	for _, child := range paths {
		if parent := path.Dir(child); !seen[parent] {
			children = append(children, child)
			seen[parent] = true
		}
		seen[child] = true
	}

	// Prefetching only saves time if several lookups can run concurrently.
	byParent := make(map[string]ACL)
	if len(children) < 2 {
		return byParent
	}

	var mu sync.Mutex
	_ = await.ForEach(ctx, len(children), func(ctx context.Context, i int) error {
		acl, err := inherited(ctx, children[i])
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		byParent[path.Dir(children[i])] = acl
		return nil
	})
	return byParent
}
