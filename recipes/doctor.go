package recipes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

const (
	removeEntry   hints.Hint = "`zooctl rm {entry}`"
	moveOutOfLock hints.Hint = "`zooctl mv {child} {beside}`"
	findOwner     hints.Hint = "end the client that `zooctl stat --owner {child}` names"
)

// Finding is a problem or an observation reported by [Examine].
type Finding struct {
	Bad  bool   // true for a problem that breaks the lock or soon may; false for an observation
	Path string // the offending znode, or the lock path
	What string // a one-sentence description
	Cure string // the suggested fix; "" if none is needed
}

// Examine diagnoses the lock at path. It looks for znodes that block the lock forever, clients that do not
// wait for each other, and sequence numbers that are nearly exhausted. It only reads. A missing path is not a
// problem, because the servers delete the path of an unused lock.
func Examine(ctx context.Context, c *ops.Conn, path string) ([]Finding, error) {
	names, err := c.FreshChildren(ctx, path)
	if errors.Is(err, ops.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	stat, err := c.Stat(ctx, path)
	if err != nil {
		return nil, err
	}
	found := warnIfSequenceLow(path, stat)

	switch there, err := isSemaphore(ctx, c, path, names); {
	case err != nil:
		return nil, err
	case there:
		return append(found, Finding{true, path, "a semaphore is there, not a lock", "use another path for the lock"}), nil
	}

	slices.Sort(names)
	queue, err := parseContenders(path, names)
	if err != nil {
		return append(found, Finding{true, path, strings.TrimPrefix(err.Error(), "lock "+path+": "), "delete the path when it is not in use"}), nil
	}

	var foreign []string
	for _, name := range names {
		if name != recipelayout.Placeholder && queue.Index(name) < 0 {
			foreign = append(foreign, ops.Join(path, name))
		}
	}

	others, err := c.ReadAll(ctx, foreign, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}
	for i, f := range others {
		found = append(found, diagnoseForeignChild(foreign[i], f.Stat))
	}

	nodes := make([]string, len(queue))
	for i, q := range queue {
		nodes[i] = ops.Join(path, q.Name)
	}

	read, err := c.ReadAll(ctx, nodes, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}
	for i, f := range read {
		if f.Err == nil && f.Stat.EphemeralOwner == 0 {
			found = append(found, Finding{true, nodes[i], "it belongs to no session: it is never deleted by itself, and every client behind it waits for it", removeEntry.Line(nodes[i])})
		}
	}

	return append(found, findIncompatibleClients(path, queue)...), nil
}

// warnIfSequenceLow returns a finding if path has nearly run out of sequence numbers. Every child ever
// created under the path uses up one number.
func warnIfSequenceLow(path string, stat ops.Stat) []Finding {
	// Cversion counts both creations and deletions, and may have overflowed.
	used := int64(uint32(stat.Cversion+stat.NumChildren) / 2)
	remaining := math.MaxInt32 - used
	if remaining > sequenceWarningThreshold {
		return nil
	}
	return []Finding{{true, path, fmt.Sprintf("%d sequence numbers are left; after the last one the order of the queue is lost", remaining), "delete the path when it is not in use, and they start again at 0"}}
}

// diagnoseForeignChild describes how a child that is not a lock entry can break other client libraries. This package
// ignores such children.
func diagnoseForeignChild(node string, stat ops.Stat) Finding {
	name := ops.Base(node)

	// Suggest moving the child instead of deleting it, because it may be another program's data.
	fix := moveOutOfLock.Line(node, ops.Parent(node)+"-"+name)
	if stat.EphemeralOwner != 0 {
		fix = findOwner.With(node)
	}

	key := name // Curator compares the part after the last "lock-", or the whole name
	if _, after, ok := strings.CutLast(name, "lock-"); ok {
		key = after
	}
	switch {
	case key < "0":
		return Finding{true, node, "it is not a lock entry, but Curator sorts it first, and its clients wait for it for ever", fix}
	case strings.HasPrefix(name, "_c_") && len(name) < len("_c_")+32:
		return Finding{true, node, "it is not a lock entry, but its name begins like one: clients with go-zookeeper crash on it when they lose a connection", fix}
	}
	return Finding{false, node, "it is not a lock entry; no client waits for it, but go-zookeeper's Lock fails beside it", ""}
}

// findIncompatibleClients returns a finding if the queue contains clients of different libraries that do not
// recognize each other's znodes, and so could hold the lock at the same time.
func findIncompatibleClients(path string, queue recipelayout.LockQueue) []Finding {
	clients := make(map[string]recipelayout.LockQueue)
	for _, c := range queue {
		clients[c.ClientID] = append(clients[c.ClientID], c)
	}

	kinds := make(map[string]recipelayout.LockQueue) // one client per combination of markers, to keep the loops below short
	for _, p := range clients {
		var markers []string
		for _, c := range p {
			markers = append(markers, c.Mark)
		}
		kinds[strings.Join(markers, " ")] = p
	}

	for _, a := range kinds {
		for _, b := range kinds {
			if (!a[0].IsReader() || !b[0].IsReader()) && isIgnoredBy(a, b) {
				return []Finding{{true, path, "clients of several libraries queue there and do not see each other: two may hold the lock at once", "use one library on a path, or zooctl's locks, which all others see; extra_lock_patterns=['-lock-'] makes kazoo see Curator's mutex"}}
			}
		}
	}
	return nil
}
