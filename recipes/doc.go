// Package recipes has locks, and the queue that locks, elections and semaphores share. Processes
// on several machines use it to agree through ZooKeeper on which of them may do something now.
//
//	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{"zk1:2181", "zk2:2181", "zk3:2181"}})
//	if err != nil {
//		return err
//	}
//	defer conn.Close()
//	h, err := recipes.Acquire(ctx, conn, "/locks/report", recipes.LockOptions{Wait: time.Minute})
//	if err != nil {
//		return err // errors.Is(err, recipes.ErrWaited): another client holds it
//	}
//	defer h.Release(ctx)
//	return work(h.Context(ctx), h.Fence()) // the context ends when the lock is lost
//
// [Acquire] asks for one lock, [AcquireAll] for several, and [AcquirePermit] for one of N permits.
// [Held.Run] runs a command under them, in a program whose main begins as package runner says.
// Lost, Err and Node are those of the [lease.Lease] in a [Held]. Below that, a [Place] is a place
// in a queue: [Enter], [Place.First], [Place.Hold], [Place.Leave]. Its [Kind] says what a client
// queues for, its [Layout] which other clients see it.
//
// The package promises:
//
//   - Of all clients that ask for the lock of a path, one at a time holds it, in the order in which
//     they asked. That includes every lock of Curator and go-zookeeper, and with the layout
//     [Both] those of kazoo.
//   - A waiter watches the znode before its own and no other, so that a release wakes one waiter.
//     It then reads the queue again: others may have come in front of it.
//   - An attempt that fails leaves nothing: its znodes are deleted before it returns, or the
//     session is closed.
//   - A holder learns that its lock is lost before the servers can give it to another client, as
//     far as a client can know. A command that runs under the lock has ended by then. The lock is
//     released after the last process of the command's group has ended.
//
// The package never trusts that it is "still connected". It never opens or renews a session: the
// caller owns the [ops.Conn], and with a new session it has to ask again. It neither deletes nor
// waits for znodes whose names it does not know, and it repeats no write before it has looked what
// became of the first.
//
// Every recipe creates its znodes through [ops.Conn.Recipe], which gives them the ACL of its path.
//
// No client can exclude a process that stands still, with its whole machine, for longer than its
// session lives, and writes when it wakes. The target of the write can: [Held.Fence] grows with
// every grant. With a context of [ops.Fence] the ZooKeeper servers refuse what is written under a
// lock that is lost.
package recipes
