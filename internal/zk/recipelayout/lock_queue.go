package recipelayout

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// Contender is one znode in the wait queue of a lock, an election or a semaphore.
type Contender struct {
	Name     string
	Sequence int64  // the sequence number at the end of the name
	Mark     string // the part of the name that identifies the kind of lock, such as "-lock-" or "__READ__"
	ClientID string // identifies the client; shared by all znodes that it created for one request
}

// ParseContender parses the name of a lock znode. ok is false for other znodes.
func ParseContender(name string) (c Contender, ok bool) {
	mark, number, ok := SplitLockName(name)
	if !ok {
		return Contender{}, false
	}

	sequence, _ := strconv.ParseInt(number, 10, 64) // ten digits always fit
	return Contender{Name: name, Sequence: sequence, Mark: mark, ClientID: contenderID(name, mark, number)}, true
}

// IsReader reports whether the znode requests a shared (read) lock.
func (c Contender) IsReader() bool { return IsReader(c.Mark) }

// LockQueue is the state of a lock or an election: its znodes, in the order in which they get their turn.
type LockQueue []Contender

// ParseLockQueue turns the children of a lock's path into its wait queue. Children that are not lock znodes are
// skipped.
//
// The sequence number is a signed int32 that counts the znodes ever created under the parent. After
// 2147483647 it wraps to -2147483648, which would put the newest znode first; Apache ZooKeeper 3.9 instead
// keeps assigning 2147483647. Both cases are rejected, as is a number outside the int32 range.
func ParseLockQueue(children []string) (LockQueue, error) {
	var queue LockQueue
	for _, name := range children {
		c, ok := ParseContender(name)
		if !ok {
			continue
		}
		if err := c.checkSequence(); err != nil {
			return nil, err
		}
		queue = append(queue, c)
	}

	slices.SortFunc(queue, func(a, b Contender) int {
		// Two znodes can have the same number if a client chose the name itself, as Curator does when it
		// downgrades a write lock to a read lock. Any tie-break works as long as all clients agree on it.
		return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Name, b.Name))
	})
	return queue, nil
}

func (c Contender) checkSequence() error {
	var which string
	switch n := c.Sequence; {
	case n > math.MaxInt32 || n < math.MinInt32:
		return fmt.Errorf("the znode %q has an invalid sequence number", c.Name)
	case n < 0:
		which = "a negative"
	case n == math.MaxInt32:
		which = "the last"
	default:
		return nil
	}

	// The output of lock doctor includes this text, so scripts can match it.
	return fmt.Errorf("the znode %q has %s sequence number: the numbers under this path are used up, and the order of the queue is lost; "+
		"delete the path when it is not in use, and they start again at 0", c.Name, which)
}

// Names returns the names of the znodes.
func (q LockQueue) Names() []string {
	names := make([]string, len(q))
	for i, c := range q {
		names[i] = c.Name
	}
	return names
}

// Index returns the position of the named znode, or -1.
func (q LockQueue) Index(name string) int {
	return slices.IndexFunc(q, func(c Contender) bool { return c.Name == name })
}

// Clients returns the first znode of each client. A client may have one znode for each library that shares the lock.
func (q LockQueue) Clients() LockQueue {
	var first LockQueue
	seen := make(map[string]bool)
	for _, c := range q {
		if !seen[c.ClientID] {
			first = append(first, c)
		}
		seen[c.ClientID] = true
	}
	return first
}

// Blockers returns the znodes that a client behind q has to wait for. Readers do not wait for each other.
func (q LockQueue) Blockers(isReader bool) LockQueue {
	if !isReader {
		return q
	}
	return slices.DeleteFunc(slices.Clone(q), Contender.IsReader)
}

// Holders returns the number of clients that hold the lock. They are at the front of q, which must have one znode
// per client.
func (q LockQueue) Holders() int {
	// The holders do not block each other, so the first one stands for all of them.
	n := min(1, len(q))
	for n < len(q) && len(q[:1].Blockers(q[n].IsReader())) == 0 {
		n++
	}
	return n
}
