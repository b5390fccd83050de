package status

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// readPool reads a worker pool. Task IDs are unordered, so finding the oldest takes a Stat of every unfinished
// task.
func (r *reader) readPool(path string) *Recipe {
	recipe := &Recipe{
		Workers: r.countChildren(ops.Join(path, recipelayout.PoolWorkers)),
		Done:    r.countChildren(ops.Join(path, recipelayout.PoolDone)),
		Dead:    r.countChildren(ops.Join(path, recipelayout.PoolDead)),
	}
	recipe.Failing = r.failingWorkers(ops.Join(path, recipelayout.PoolWorkers), recipe.Workers, func(z znode) (string, bool) {
		var profile struct{ Failing bool }
		_ = json.Unmarshal(z.Data, &profile) // a worker with an invalid value is not reported as failing
		return recipelayout.WorkerName(z.name), profile.Failing
	})

	candidates, ok := r.readContenders(ops.Join(path, recipelayout.PoolLeader))
	leader := []Client{}
	if len(candidates) > 0 {
		leader = append(leader, newClient(recipelayout.WorkerName(string(candidates[0].Data)), candidates[0].Stat))
	}
	recipe.Holders = knownIf(leader, ok)

	waiting, waitingRead := r.readChildren(ops.Join(path, recipelayout.PoolWaiting), wantStat)
	assigned, assignedRead := r.assignedTasks(ops.Join(path, recipelayout.PoolAssigned))
	running := 0
	var firstStart time.Time
	for _, task := range assigned {
		if !recipelayout.TaskStarted(task.Stat.Version) {
			waiting = append(waiting, task)
			continue
		}
		running++
		firstStart = earlier(firstStart, task.Stat.Modified())
	}

	recipe.Backlog = knownIf(len(waiting), waitingRead && assignedRead)
	recipe.Oldest = knownTimeIf(oldestCreationTime(waiting), waitingRead && assignedRead)
	recipe.Running = knownIf(running, assignedRead)
	recipe.Since = knownTimeIf(firstStart, assignedRead)
	recipe.State = workState(running, len(waiting))
	return recipe
}

// readChildren reads all children of a znode.
func (r *reader) readChildren(path string, want ops.Want) ([]znode, bool) {
	names, listed := r.listChildren(path)
	slices.Sort(names)
	all, read := r.readZnodes(childPaths(path, names), want)
	return all, listed && read
}

// assignedTasks returns the tasks that are assigned to workers.
func (r *reader) assignedTasks(path string) ([]znode, bool) {
	workers, listed := r.readChildren(path, wantNames)
	var paths []string
	for _, w := range workers {
		paths = append(paths, childPaths(ops.Join(path, w.name), w.Children)...)
	}
	tasks, read := r.readZnodes(paths, wantStat)
	return tasks, listed && read
}

// readShards reads the members of 'pool shard', and counts the keys that they hold.
func (r *reader) readShards(path string) *Recipe {
	members, membersRead := r.readChildren(ops.Join(path, recipelayout.ShardMembers), wantStat)
	if slices.ContainsFunc(members, isPersistent) {
		return nil
	}

	names, listed := r.listChildren(path)
	keys, keysRead := r.readZnodes(childPaths(path, filterNames(names, recipelayout.IsShardKey)), wantNames)
	held := 0
	for _, key := range keys {
		if slices.ContainsFunc(key.Children, recipelayout.IsEntry) {
			held++
		}
	}

	recipe := &Recipe{State: Active, Members: knownIf(clientsByAge(members, znodeName), membersRead), Keys: knownIf(held, listed && keysRead)}
	if len(members) == 0 {
		recipe.State = Idle
	}
	recipe.FailingKeys = r.failingKeys(ops.Join(path, recipelayout.ShardMembers), members)
	return recipe
}

// failingKeys returns the failures that the shard members below path have published.
func (r *reader) failingKeys(path string, members []znode) (keys []FailingKey) {
	var changed []string
	for _, z := range members {
		if z.Stat.Version != 0 { // a member joins without failures
			changed = append(changed, z.name)
		}
	}

	members, _ = r.readZnodes(childPaths(path, changed), wantValue) // a failure makes the state unknown
	for _, z := range members {
		var member recipelayout.ShardMember
		_ = json.Unmarshal(z.Data, &member) // an invalid value reports no failures
		for _, f := range member.Failing {
			since := z.Stat.Modified().Add(-time.Duration(f.Millis) * time.Millisecond).UTC()
			keys = append(keys, FailingKey{Key: sanitizeName(f.Key), Who: sanitizeName(z.name), Since: since, Reason: sanitizeName(f.Reason)})
		}
	}

	slices.SortStableFunc(keys, func(a, b FailingKey) int { return a.Since.Compare(b.Since) })
	return keys
}
