package status

import (
	"context"
	"slices"
	"strings"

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
	if needed, last, isCounting := recipelayout.ParseMeeting(top.Data); isCounting {
		recipe.Needed = KnownMetric(needed)
		names = filterNames(top.Children, func(name string) bool {
			number, ok := recipelayout.ParseMeetingSequence(name)
			return ok && number > last // members up to last have passed the barrier
		})
	}

	members, read := r.readZnodes(childPaths(path, names), wantValue)
	ok = ok && read
	if (ok && len(members) == 0) || slices.ContainsFunc(members, isPersistent) {
		return nil
	}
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

func barrierMemberName(z znode) string {
	return strings.TrimSuffix(string(z.Data), recipelayout.HaltOnFailureSuffix)
}

// readLatch reads a countdown latch that has been counted down at least once.
func (r *reader) readLatch(path string) *Recipe {
	top, _ := r.readZnode(path, ops.Want{Data: true, Children: true})
	needed, ok := recipelayout.ParseCount(top.Data)
	if !ok {
		return nil
	}

	hits := len(filterNames(top.Children, func(name string) bool { return strings.HasPrefix(name, recipelayout.LatchHitPrefix) }))
	recipe := &Recipe{State: Open, Needed: KnownMetric(needed), Hits: KnownMetric(hits)}
	if hits < needed && !slices.Contains(top.Children, recipelayout.LatchOpen) {
		recipe.State = Waiting
		recipe.Since = KnownMetric(creationTime(top.Stat))
	}
	return recipe
}
