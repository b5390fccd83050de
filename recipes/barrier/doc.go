// Package barrier lets processes on several machines wait for each other. Most programs need only
// [Meeting.Join], or [Enter] and [Member.Leave].
//
// There are four kinds of barrier:
//
//   - A gate blocks processes while its znode exists: see [Close], [Open] and [Pass].
//   - A [Meeting] is a cyclic barrier. It blocks processes until n have joined, and then releases them
//     together.
//   - A double barrier does the same, and also blocks its members at the end until all have finished: see
//     [Enter], [Member.Leave], and [Member.Run] to run a command in between.
//   - A countdown latch opens permanently after n hits: see [MakeLatch], [Hit] and [PassLatch].
//
// Meetings and double barriers admit n processes at a time; each such group is called a round. A round is
// opened by a transaction that fails if any of the n counted processes has left, and it admits only those n.
// Lost connections, processes that gave up and leftovers from a crashed round therefore never inflate the
// count.
//
// Gates are compatible with Curator's DistributedBarrier and kazoo's Barrier. Double barriers are compatible
// with Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier, with two caveats. Clients of those
// libraries enter an open barrier without being counted. When leaving, they also wait for members of the next
// round, which causes a deadlock. Use a new path for every round that includes such clients.
//
// The package never opens or replaces a session; the caller owns the [ops.Conn]. If a call fails because the
// session was lost, it can be retried with a new session. The retry first deletes the znode of the lost session,
// which ClickHouse Keeper keeps until the session timeout.
//
// [ops.Conn]: https://pkg.go.dev/github.com/zooctl/zooctl/ops#Conn
package barrier
