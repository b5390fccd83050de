// Package recipes implements distributed locks and semaphores on ZooKeeper. Its subpackages implement leader
// election, work queues, barriers and other recipes.
//
//	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{"zk1:2181", "zk2:2181", "zk3:2181"}})
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	h, err := recipes.Acquire(ctx, conn, "/locks/report", recipes.LockOptions{Wait: time.Minute})
//	if err != nil {
//		return err // errors.Is(err, recipes.ErrWaitTimeout): another client holds it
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
// # Fencing
//
// If a holder's whole machine is paused for longer than the session timeout, no client library can stop it
// from writing when it resumes. The system that receives the write can reject it by checking the fencing
// token, [Held.Fence], which increases with every grant. For writes to ZooKeeper itself, use a context from
// [ops.Fence]: the servers then reject the write if the lock has been lost.
package recipes
