package recipes

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// contender is one znode in a lock's wait queue.
type contender struct {
	name     string
	sequence int64  // the sequence number at the end of the name
	marker   string // the part of the name that identifies the kind of lock, such as "-lock-" or "__READ__"
	clientID string // identifies the client; shared by all znodes that it created for one request
}

// isReader reports whether the znode requests a shared (read) lock. Readers do not wait for each other.
func (c contender) isReader() bool {
	return recipelayout.IsReader(c.marker)
}

// parseContenders parses the children of path into a wait queue, sorted by sequence number. Children that are not
// lock znodes are skipped.
//
// The sequence number is a signed int32 that counts the znodes ever created under the parent. After
// 2147483647 it wraps to -2147483648, which would put the newest znode first; Apache ZooKeeper 3.9 instead
// keeps assigning 2147483647. Both cases are rejected, as is a number outside the int32 range.
func parseContenders(path string, children []string) ([]contender, error) {
	var queue []contender
	for _, name := range children {
		mark, number, ok := recipelayout.SplitLockName(name)
		if !ok {
			continue
		}

		n, err := strconv.ParseInt(number, 10, 64)
		switch {
		case err != nil || n > math.MaxInt32 || n < math.MinInt32:
			return nil, &ops.Error{Op: "lock", Path: path, Err: fmt.Errorf("%w: the znode %q has an invalid sequence number", ErrBadLock, name)}
		case n < 0, n == math.MaxInt32:
			which := "a negative"
			if n > 0 {
				which = "the last"
			}
			// The output of lock doctor includes this text, so scripts can match it.
			return nil, &ops.Error{
				Op:   "lock",
				Path: path,
				Err: fmt.Errorf("%w: the znode %q has %s sequence number: the numbers under this path are used up, and the order of the queue is lost; "+
					"delete the path when it is not in use, and they start again at 0", ErrBadLock, name, which),
			}
		}

		queue = append(queue, contender{name: name, sequence: n, marker: mark, clientID: recipelayout.ContenderID(name, mark, number)})
	}

	slices.SortFunc(queue, func(a, b contender) int {
		// Two znodes can have the same number if a client chose the name itself, as Curator does when it
		// downgrades a write lock to a read lock. Any tie-break works as long as all clients agree on it.
		return cmp.Or(cmp.Compare(a.sequence, b.sequence), cmp.Compare(a.name, b.name))
	})
	return queue, nil
}
