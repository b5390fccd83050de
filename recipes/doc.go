// Package recipes implements distributed locks and semaphores on ZooKeeper. Its subpackages implement leader
// election, work queues, barriers and other recipes.
//
// Most programs need only [Acquire] or [AcquirePermit], and the methods [Held.Context] and [Held.Release] of the
// result:
//
//	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{"zk1:2181", "zk2:2181", "zk3:2181"}})
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	h, err := recipes.Acquire(ctx, conn, "/locks/report", recipes.LockOptions{Wait: time.Minute})
//	if err != nil {
//		return err // errors.Is(err, recipes.ErrWaitTimeout): it was not acquired in time
//	}
//	defer h.Release(ctx)
//	return work(h.Context(ctx), h.Fence()) // the context is canceled if the lock is lost
//
// [Acquire] acquires one lock, [AcquireAll] several locks, and [AcquirePermit] one of a semaphore's N
// permits. Each returns a [Held], whose Lost, Err and Node methods come from the embedded [lease.Lease].
// [Held.Run] runs a command under the lock; see package runner for the setup that this requires in main.
//
// [Place] is the lower-level API that locks, elections and semaphores share. It represents a client's
// position in a wait queue: see [Enter], [Place.First], [Place.Hold] and [Place.Leave]. [Kind] selects the
// type of lock, and [Layout] selects the client libraries that it interoperates with.
//
// # Guarantees
//
//   - An exclusive lock is held by one client at a time, in request order. This includes clients that use any
//     Curator or go-zookeeper lock and, with the layout [Both], kazoo's locks.
//   - A waiter watches only its predecessor's znode, so a release wakes a single waiter. The waiter then
//     rereads the queue, because other znodes may have been inserted ahead of it.
//   - A failed attempt leaves nothing behind: its znodes are deleted before it returns, or the session is
//     closed.
//   - A holder learns that its lock is lost before the servers can grant it to another client, as far as a
//     client can know. A command that runs under the lock has been terminated by then. The lock is released
//     after the command's last process has exited.
//
// The package never treats an open connection as proof that a lock is held. It never opens or replaces a
// session: the caller owns the [ops.Conn] and must reacquire its locks on a new session. It neither deletes
// nor waits for znodes with unrecognized names, and it retries a write only after checking whether the first
// attempt was applied.
//
// Every recipe creates its znodes through [ops.Conn.Recipe], so they inherit the ACL of the recipe's path.
//
// # Sharing a connection
//
// A service usually keeps one [ops.Conn] for as long as its session lasts; see [ops.Supervise]. These rules apply to
// this package and all its subpackages.
//
//  1. Any number of recipes and goroutines may share a Conn. A lock, claim or membership belongs to the call that
//     obtained it, not to the session. Calls on one Conn compete as separate clients do, so locks are not
//     reentrant.
//
//  2. Work ends before its lock or claim is released. A recipe that runs a function or a command releases after
//     that work has ended. A handle lasts until you end it, even if its context is canceled or its lease is lost.
//     The handles are [Held], [Place], queue.Item, queue.Consumer and barrier.Member. The end of the session
//     releases everything.
//
//  3. A call deletes its ephemeral znodes before it returns, unless a handle now owns them. This includes a znode
//     whose create request got no reply. Two kinds of znodes last as long as the session: a queue's push markers,
//     and the znode of each successful Meeting.Join. Persistent state stays, such as items, results and the permits
//     from [TakePermit].
//
//  4. Giving something back works even if the context is canceled or its fence is lost. This covers the deletions
//     of rule 3, [Held.Release], the Leave methods, Consumer.Close, Item.Release, Item.Retry and Item.Postpone.
//
//  5. All other writes that you request obey the context and its fence. They include Item.Done, Item.Bury, [Break],
//     election.Resign, [GivePermit] and [ops.Conn.DeleteSurely]. However, [Held.Run], Consumer.Deliver and the
//     workers may still record work that has already finished.
//
//  6. Each cleanup waits for at most one session timeout, so a call can outlast its deadline during an outage. A
//     call that cannot have created a znode does not wait. Only [Held.Release] continues in the background, at most
//     until the session ends. election.Run releases its lock in that way. To end the wait sooner, close the Conn.
//
//  7. A recipe closes the Conn only if it cannot delete a znode that it may have created. That happens if the
//     servers deny the deletion, or stay unreachable for a session timeout; [Held.Run] gives up sooner. All other
//     locks on that Conn are then lost, and after a denial they get no grace period. [Held.Release] and the methods
//     of Item return the error instead, and may be called again. Consumer.Close also keeps the Conn. queue.Serve
//     and the Follow functions close the connections that they dial.
//
//  8. If a worker or a shard member reports a lost session, close the Conn and dial again. Even if you do not, the
//     worker leaves no znode in a live session, because rules 3 and 7 apply.
//
//  9. A Held or an Item ends once. Afterwards, [Held.Release] does nothing, and [Held.Run] fails with
//     [runner.ErrNoLease] without starting the command. The methods of Item that write fail with
//     queue.ErrNotClaimed. None of these calls affects a successor, even after an unknown outcome. The exception
//     is a claim that another client deletes by hand: its Item may act on the next claim.
//
//  10. Held, queue.Queue and counter.Counter are safe for concurrent use, and other handles are not. Meeting.Join
//     resumes after an error, and joins the next round after a success. A Waiter, a pool.Drainer or a
//     [PermitRequest] resumes one operation, so use a new value for the next operation.
//
// # Fencing
//
// If a holder's whole machine is paused for longer than the session timeout, no client library can stop it
// from writing when it resumes. The system that receives the write can reject it by checking the fencing
// token, [Held.Fence], which increases with every grant. For writes to ZooKeeper itself, use a context from
// [ops.Fence]: the servers then reject the write if the lock has been lost.
package recipes
