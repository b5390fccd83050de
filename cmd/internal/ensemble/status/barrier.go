package status

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// BarrierWaiters returns the members that are waiting at a barrier. ok is false if they cannot be read, or if a
// round is in progress.
func BarrierWaiters(ctx context.Context, conn *ops.Conn, path string) (members []Client, ok bool) {
	r := newLoneReader(ctx, conn)
	recipe := r.readBarrier(path)
	if recipe == nil || recipe.State != Waiting || r.err != nil {
		return nil, recipe == nil && r.err == nil
	}
	return recipe.Members.Get()
}

// readBarrier reads a counting barrier ('barrier enter', called a meeting in recipelayout) or a double barrier.
func (r *reader) readBarrier(path string) *Recipe {
	top, ok := r.readZnode(path, ops.Want{Data: true, Children: true})
	recipe := &Recipe{Kind: recipelayout.Barrier, State: Waiting}
	names := filterNames(top.Children, recipelayout.IsUUID)
	needed, last, isCounting := recipelayout.ParseMeeting(top.Data)
	if isCounting {
		recipe.Needed = KnownMetric(needed)
		names = nil
		for _, waiter := range recipelayout.MeetingWaiters(top.Children, last) {
			names = append(names, waiter.Name)
		}
	}

	members, read := r.readZnodes(childPaths(path, names), wantValue)
	ok = ok && read
	if (ok && len(members) == 0) || slices.ContainsFunc(members, isPersistent) {
		return nil
	}

	members = countedMembers(members, needed, isCounting)
	recipe.Members = knownIf(clientsByAge(members, barrierMemberName), ok)

	if slices.Contains(top.Children, recipelayout.BarrierReady) {
		ready, read := r.readZnodes([]string{ops.Join(path, recipelayout.BarrierReady)}, wantStat)
		recipe.State = Running
		recipe.Since = knownTimeIf(oldestCreationTime(ready), read)
		return recipe
	}

	recipe.Waiters = knownIf(len(members), ok)
	recipe.Oldest = knownTimeIf(oldestCreationTime(members), ok)
	return recipe
}

// countedMembers returns the members that count towards a round. n is the size of a counting barrier. A double
// barrier does not store its size.
func countedMembers(members []znode, n int, isCounting bool) (counted []znode) {
	var arrivals []recipelayout.Arrival
	byName := make(map[string]znode)
	for _, z := range members {
		arrivals = append(arrivals, recipelayout.Arrival{Name: z.name, Order: z.Stat.Czxid})
		byName[z.name] = z
	}

	recipelayout.SortArrivals(arrivals)
	if !isCounting {
		n = recipelayout.DoubleBarrierSize(arrivals)
	}

	for _, a := range recipelayout.CountableArrivals(arrivals, n) {
		counted = append(counted, byName[a.Name])
	}
	return counted
}

func barrierMemberName(z znode) string {
	name, _ := recipelayout.ParseBarrierMember(z.Data)
	return name
}

// readLatch reads a countdown latch that has been counted down at least once.
func (r *reader) readLatch(path string) *Recipe {
	top, _ := r.readZnode(path, ops.Want{Data: true, Children: true})
	needed, ok := recipelayout.ParseCount(top.Data)
	if !ok {
		return nil
	}

	latch := recipelayout.ParseLatch(top.Children)
	recipe := &Recipe{State: Open, Needed: KnownMetric(needed), Hits: KnownMetric(latch.Hits)}
	if !latch.IsOpen(needed) {
		recipe.State = Waiting
		recipe.Since = KnownMetric(creationTime(top.Stat))
	}
	return recipe
}
