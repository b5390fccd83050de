package status

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// BarrierWaiters returns the members that are waiting at a barrier. ok is false if they cannot be read, or if a
// round is in progress.
func BarrierWaiters(ctx context.Context, conn *ops.Conn, path string) (members []Client, ok bool) {
	r := reader{ctx: ctx, conn: conn, bulk: new(sync.Mutex)}
	recipe := r.barrier(path)
	if recipe == nil || recipe.State != Waiting || r.err != nil {
		return nil, recipe == nil && r.err == nil
	}
	return recipe.Members.Get()
}

// barrier reads a counting barrier ('barrier enter', called a meeting in recipelayout) or a double barrier.
func (r *reader) barrier(path string) *Recipe {
	top, ok := r.one(path, ops.Want{Data: true, Children: true})
	recipe := &Recipe{Kind: recipelayout.Barrier, State: Waiting}
	names := matching(top.Children, recipelayout.IsUUID)
	if needed, last, meets := recipelayout.ParseMeeting(top.Data); meets {
		recipe.Needed = Known(needed)
		names = matching(top.Children, func(name string) bool {
			number, ok := recipelayout.MeetingNumber(name)
			return ok && number > last // members up to last have passed the barrier
		})
	}
	members, read := r.all(childPaths(path, names), wantValue)
	ok = ok && read
	if (ok && len(members) == 0) || slices.ContainsFunc(members, isPersistent) {
		return nil
	}
	recipe.Members = knownIf(clients(members, barrierMember), ok)
	if slices.Contains(top.Children, recipelayout.BarrierReady) {
		ready, read := r.all([]string{ops.Join(path, recipelayout.BarrierReady)}, wantStat)
		recipe.State = Running
		recipe.Since = timeIf(oldest(ready), read)
		return recipe
	}
	recipe.Waiters = knownIf(len(members), ok)
	recipe.Oldest = timeIf(oldest(members), ok)
	return recipe
}

func barrierMember(z znode) string { return strings.TrimSuffix(string(z.Data), recipelayout.HaltMark) }

// latch reads a countdown latch that has been counted down at least once.
func (r *reader) latch(path string) *Recipe {
	top, _ := r.one(path, ops.Want{Data: true, Children: true})
	needed, ok := recipelayout.ParseCount(top.Data)
	if !ok {
		return nil
	}
	hits := len(matching(top.Children, func(name string) bool { return strings.HasPrefix(name, recipelayout.LatchHit) }))
	recipe := &Recipe{State: Open, Needed: Known(needed), Hits: Known(hits)}
	if hits < needed && !slices.Contains(top.Children, recipelayout.LatchOpen) {
		recipe.State = Waiting
		recipe.Since = Known(created(top.Stat))
	}
	return recipe
}
