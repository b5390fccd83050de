package status

import (
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// readPool reads a worker pool. Task IDs are unordered, so finding the oldest takes a Stat of every unfinished
// task.
func (r *reader) readPool(path string) *Recipe {
	workers, workersListed := r.listChildren(ops.Join(path, recipelayout.PoolWorkers))
	recipe := &Recipe{
		Workers: knownIf(len(workers), workersListed),
		Done:    r.countChildren(ops.Join(path, recipelayout.PoolDone)),
		Dead:    r.countChildren(ops.Join(path, recipelayout.PoolDead)),
	}
	recipe.Failing = r.failingWorkers(ops.Join(path, recipelayout.PoolWorkers), workers, func(z znode) (string, bool) {
		profile, err := recipelayout.ParsePoolWorker(z.Data)
		return recipelayout.WorkerName(z.name), err == nil && profile.Failing
	})

	candidates, ok := r.readContenders(ops.Join(path, recipelayout.PoolLeader))
	leader := []Client{}
	if len(candidates) > 0 {
		leader = append(leader, newClient(recipelayout.WorkerName(string(candidates[0].Data)), candidates[0].Stat))
	}
	recipe.Holders = knownIf(leader, ok)

	waiting, waitingRead := r.listChildren(ops.Join(path, recipelayout.PoolWaiting))
	assigned, assignedRead := r.assignedTasks(ops.Join(path, recipelayout.PoolAssigned))

	// A task that was assigned between the two reads is in both lists.
	descriptors := make(map[string]string)
	for _, id := range waiting {
		descriptors[id] = ops.Join(ops.Join(path, recipelayout.PoolWaiting), id)
	}

	running := make(map[string]bool)
	var firstStart time.Time
	for _, task := range assigned {
		descriptors[task.name] = task.path
		if !recipelayout.TaskStarted(task.Stat.Version) {
			continue
		}

		running[task.name] = true
		firstStart = earlier(firstStart, task.Stat.Modified())

		// A postponed task keeps its age while it tries again. Otherwise an alert would clear at each attempt.
		if !wasPostponed(task) {
			delete(descriptors, task.name)
		}
	}

	aging, agesRead := r.readSubmissions(path, descriptors)
	backlog := 0
	for _, task := range aging {
		if !running[task.name] {
			backlog++
		}
	}

	ok = waitingRead && assignedRead && agesRead
	recipe.Backlog = knownIf(backlog, ok)
	recipe.Oldest = knownTimeIf(oldestCreationTime(aging), ok)
	recipe.Running = knownIf(len(running), assignedRead)
	recipe.Since = knownTimeIf(firstStart, assignedRead)
	recipe.State = workState(len(running), backlog)
	recipe.itemsDir = ops.Join(path, recipelayout.PoolTasks)
	return recipe
}

// wasPostponed reports whether a task's descriptor records an attempt that exited with code 75.
func wasPostponed(task znode) bool {
	descriptor, ok := recipelayout.ParseTaskDescriptor(task.Data)
	return ok && descriptor.Later > 0
}

// readSubmissions returns a znode for each task whose creation time is the time of its submission. descriptors maps
// task IDs to the paths of their descriptors. Tasks that have finished in the meantime are omitted.
//
// Each assignment and each attempt recreates a task's descriptor, so only the payload's znode has the right age. The
// descriptor stands in for a payload that someone has deleted, or that a monitoring user may not read.
func (r *reader) readSubmissions(pool string, descriptors map[string]string) ([]znode, bool) {
	ids := slices.Sorted(maps.Keys(descriptors))
	paths := childPaths(ops.Join(pool, recipelayout.PoolTasks), ids)

	var payloads []znode
	var standIns []string
	for i, f := range r.fetch(paths, wantStat) {
		if f.Err == nil {
			payloads = append(payloads, znode{paths[i], ids[i], f})
		} else {
			standIns = append(standIns, descriptors[ids[i]])
		}
	}

	others, ok := r.readZnodes(standIns, wantStat)
	return append(payloads, others...), ok
}

// readChildren reads all children of a znode.
func (r *reader) readChildren(path string, want ops.Want) ([]znode, bool) {
	names, listed := r.listChildren(path)
	slices.Sort(names)
	all, read := r.readZnodes(childPaths(path, names), want)
	return all, listed && read
}

// assignedTasks returns the descriptors of the tasks that are assigned to workers.
func (r *reader) assignedTasks(path string) ([]znode, bool) {
	workers, listed := r.readChildren(path, wantNames)
	var paths []string
	for _, w := range workers {
		paths = append(paths, childPaths(ops.Join(path, w.name), w.Children)...)
	}
	tasks, read := r.readZnodes(paths, wantValue)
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
		clients, ordered := r.orderClients(key.path, key.Children)
		keysRead = keysRead && ordered
		if len(clients) > 0 {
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
		member, _ := recipelayout.ParseShardMember(z.Data) // an invalid value reports no failures
		for _, f := range member.Failing {
			since := z.Stat.Modified().Add(-time.Duration(f.Millis) * time.Millisecond).UTC()
			keys = append(keys, FailingKey{Key: sanitizeName(f.Key), Who: sanitizeName(z.name), Since: since, Reason: sanitizeName(f.Reason)})
		}
	}

	slices.SortStableFunc(keys, func(a, b FailingKey) int { return a.Since.Compare(b.Since) })
	return keys
}
