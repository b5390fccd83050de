package recipes

import (
	"fmt"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// parseContenders parses the children of path into a wait queue. It fails with ErrBadLock if their order is lost.
func parseContenders(path string, children []string) (recipelayout.LockQueue, error) {
	queue, err := recipelayout.ParseLockQueue(children)
	if err != nil {
		return nil, &ops.Error{Op: "lock", Path: path, Err: fmt.Errorf("%w: %w", ErrBadLock, err)}
	}
	return queue, nil
}
