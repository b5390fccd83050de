// Package barrier lets processes on several machines wait for each other. It has four kinds of
// barriers:
//
//   - A gate is closed while its znode exists: [Close], [Open] and [Pass].
//   - A [Meeting] holds every process until n have joined, and then lets them all continue.
//   - A double barrier does the same, and also holds its members at the end until all have
//     finished: [Enter], [Member.Leave], and [Run] for a command in between.
//   - A latch opens for good after n hits: [MakeLatch], [Hit] and [PassLatch].
//
// What it promises: meetings and double barriers let n processes through at a time. The process
// that opens one does so in a transaction that fails if a counted process has left, and an opening
// lets in only the n that it has counted. So a lost connection, a process that gave up and
// the remains of a crashed round are never counted.
//
// Its gates are Curator's DistributedBarrier and kazoo's Barrier. Its double barriers are
// Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier, whose members can take part. Those
// enter an open barrier without being counted. When
// those leave, they also wait for members of the next round, which wait for them. So use a new
// path for every round with them.
//
// What it never does: open or renew a session. The caller owns the [ops.Conn]. If its session is
// lost, the error says so, and the call can be repeated with another session.
//
// [ops.Conn]: https://pkg.go.dev/github.com/zooctl/zooctl/ops#Conn
package barrier
