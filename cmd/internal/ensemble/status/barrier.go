package status

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// barrier reads a counting barrier ('barrier enter', called a meeting in recipelayout) or a double barrier.
func (r *reader) barrier(path string) *Job {
	top, ok := r.one(path, ops.Want{Data: true, Children: true})
	job := &Job{Kind: recipelayout.Barrier, State: Waiting}
	names := matching(top.Children, recipelayout.IsRandom)
	if needed, last, meets := recipelayout.ParseMeeting(top.Data); meets {
		job.Needed = Seen(needed)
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
	job.Members = seenIf(clients(members, barrierMember), ok)
	if slices.Contains(top.Children, recipelayout.BarrierReady) {
		ready, read := r.all([]string{ops.Join(path, recipelayout.BarrierReady)}, wantStat)
		job.State = Running
		job.Since = timeIf(oldest(ready), read)
		return job
	}
	job.Waiters = seenIf(len(members), ok)
	job.Oldest = timeIf(oldest(members), ok)
	return job
}

func barrierMember(z znode) string { return strings.TrimSuffix(string(z.Data), recipelayout.HaltMark) }

// latch reads a countdown latch that has been counted down at least once.
func (r *reader) latch(path string) *Job {
	top, _ := r.one(path, ops.Want{Data: true, Children: true})
	needed, ok := recipelayout.Count(top.Data)
	if !ok {
		return nil
	}
	hits := len(matching(top.Children, func(name string) bool { return strings.HasPrefix(name, recipelayout.LatchHit) }))
	job := &Job{State: Open, Needed: Seen(needed), Hits: Seen(hits)}
	if hits < needed && !slices.Contains(top.Children, recipelayout.LatchOpen) {
		job.State = Waiting
		job.Since = Seen(created(top.Stat))
	}
	return job
}
