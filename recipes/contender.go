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

// contender is a znode in a queue.
type contender struct {
	name   string
	number int64  // its sequence number
	mark   string // the part of the name that identifies the kind of lock
	party  string // znodes with the same party are one client in the queue
}

// shared reports whether the znode is a reader's, so that other readers do not wait for it.
func (c contender) shared() bool {
	return recipelayout.IsReader(c.mark)
}

// contenders returns the queue among the children of path, the first client first. Only the sequence numbers
// determine the order. Other children are left out.
//
// The sequence number is a signed int32 that counts the znodes ever created under the parent. After 2147483647
// comes -2147483648, so the last znode would be the first; Apache ZooKeeper 3.9 gives 2147483647 again and again.
// Both are refused, and so is a number that no server assigns.
func contenders(path string, children []string) ([]contender, error) {
	var queue []contender
	for _, name := range children {
		mark, number, ok := recipelayout.Split(name)
		if !ok {
			continue
		}
		n, err := strconv.ParseInt(number, 10, 64)
		switch {
		case err != nil || n > math.MaxInt32 || n < math.MinInt32:
			return nil, &ops.Error{Op: "lock", Path: path, Err: fmt.Errorf("%w: the znode %q has a sequence number that no server gives", ErrBadLock, name)}
		case n < 0, n == math.MaxInt32:
			which := "a negative"
			if n > 0 {
				which = "the last"
			}
			return nil, &ops.Error{Op: "lock", Path: path, Err: fmt.Errorf("%w: the znode %q has %s sequence number: the numbers under this path are used up, and the order of the queue is lost; "+
				"delete the path when it is not in use, and they start again at 0", ErrBadLock, name, which)}
		}
		queue = append(queue, contender{name: name, number: n, mark: mark, party: recipelayout.Party(name, mark, number)})
	}
	slices.SortFunc(queue, func(a, b contender) int {
		// Two znodes have the same number if a client has chosen the name: for example, a reader of Curator
		// that was a writer. Any order will do if all clients use the same.
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.name, b.name))
	})
	return queue, nil
}
