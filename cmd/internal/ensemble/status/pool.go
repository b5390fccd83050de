package status

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// pool reads a worker pool. Task IDs are unordered, so finding the oldest takes a Stat of every unfinished
// task.
func (r *reader) pool(path string) *Recipe {
	recipe := &Recipe{
		Workers: r.count(ops.Join(path, recipelayout.PoolWorkers)),
		Done:    r.count(ops.Join(path, recipelayout.PoolDone)),
		Dead:    r.count(ops.Join(path, recipelayout.PoolDead)),
	}
	recipe.Failing = r.failingWorkers(ops.Join(path, recipelayout.PoolWorkers), recipe.Workers, func(z znode) (string, bool) {
		var profile struct{ Failing bool }
		_ = json.Unmarshal(z.Data, &profile) // a worker with an invalid value is not reported as failing
		return recipelayout.WorkerName(z.name), profile.Failing
	})
	candidates, ok := r.contenders(ops.Join(path, recipelayout.PoolLeader))
	leader := []Client{}
	if len(candidates) > 0 {
		leader = append(leader, newClient(recipelayout.WorkerName(string(candidates[0].Data)), candidates[0].Stat))
	}
	recipe.Holders = knownIf(leader, ok)

	waiting, waitingRead := r.children(ops.Join(path, recipelayout.PoolWaiting), wantStat)
	given, givenRead := r.assignedTasks(ops.Join(path, recipelayout.PoolGiven))
	running := 0
	var firstStart time.Time
	for _, task := range given {
		if !recipelayout.TaskStarted(task.Stat.Version) {
			waiting = append(waiting, task)
			continue
		}
		running++
		firstStart = earlier(firstStart, task.Stat.Modified())
	}
	recipe.Backlog = knownIf(len(waiting), waitingRead && givenRead)
	recipe.Oldest = timeIf(oldest(waiting), waitingRead && givenRead)
	recipe.Running = knownIf(running, givenRead)
	recipe.Since = timeIf(firstStart, givenRead)
	recipe.State = workState(running, len(waiting))
	return recipe
}

// children reads all children of a znode.
func (r *reader) children(path string, want ops.Want) ([]znode, bool) {
	names, listed := r.names(path)
	slices.Sort(names)
	all, read := r.all(childPaths(path, names), want)
	return all, listed && read
}

// assignedTasks returns the tasks that are assigned to workers.
func (r *reader) assignedTasks(path string) ([]znode, bool) {
	workers, listed := r.children(path, wantNames)
	var paths []string
	for _, w := range workers {
		paths = append(paths, childPaths(ops.Join(path, w.name), w.Children)...)
	}
	tasks, read := r.all(paths, wantStat)
	return tasks, listed && read
}

// shards reads the members of 'pool shard', and counts the keys that they hold.
func (r *reader) shards(path string) *Recipe {
	members, membersRead := r.children(ops.Join(path, recipelayout.ShardMembers), wantStat)
	if slices.ContainsFunc(members, isPersistent) {
		return nil
	}
	names, listed := r.names(path)
	keys, keysRead := r.all(childPaths(path, matching(names, recipelayout.IsShardKey)), wantNames)
	held := 0
	for _, key := range keys {
		if slices.ContainsFunc(key.Children, recipelayout.IsEntry) {
			held++
		}
	}
	recipe := &Recipe{State: Active, Members: knownIf(clients(members, byName), membersRead), Keys: knownIf(held, listed && keysRead)}
	if len(members) == 0 {
		recipe.State = Idle
	}
	return recipe
}
