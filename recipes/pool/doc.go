// Package pool distributes tasks to workers on several machines. [Submit] adds tasks, [Work] runs a worker,
// and [Wait] collects the results.
//
// Each worker has a number of slots, which limits how many tasks it runs at once. One worker is elected as
// the dispatcher. It assigns each task to the least loaded worker that has the required tags. A task's output
// and exit code are kept until a client removes them with [Forget].
//
// # Guarantees
//
// A submitted task exists exactly once, even if connections are lost during submission. It is always in
// exactly one state: waiting, assigned to a worker, done, or dead (permanently failed). Each state change is
// a single transaction that deletes one znode and creates another. A task therefore has only one result, even
// if workers are killed or a new dispatcher is elected, and at most one worker runs it at a time, as far as a
// lease can guarantee. A crashed worker's tasks are reassigned as soon as its session ends. A task that has
// used up its attempts, through failures or worker crashes, becomes dead, and so do the tasks that depend on
// it.
//
// Execution is at-least-once: if a worker crashes in the middle of a task, another worker starts the task
// again. A system that receives writes from both runs can distinguish them by the fencing token, [Job.Fence].
//
// # Znode layout
//
// A pool's path contains:
//
//	tasks/ID          the payload of each unfinished task
//	waiting/ID        the descriptor (priority, tags, attempts) of an unassigned task
//	given/WORKER/ID   the descriptor of an assigned task; its version is 1 once the task runs
//	workers/WORKER    ephemeral: the worker's slots and tags
//	leader            the dispatcher election
//	done/ID, dead/ID  the task's result
package pool
