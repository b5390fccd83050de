// Package ops reads, writes and watches znodes, without flags or output.
//
//	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{"zk1:2181"}})
//	…
//	defer conn.Close()
//	data, stat, err := conn.Get(ctx, "/app/config")
//
// [Conn] lists the calls that most programs need. Package ops/watch follows changes, and package recipes has
// locks.
//
// A [Conn] is one ZooKeeper session. go-zookeeper/zk opens the session and resumes it after the loss of a
// connection. Its Dialer returns a connection of this package, which finds a server and carries all requests. So
// this package can send requests that the library lacks, end every wait with a context, and tell exactly whether
// a write was sent.
//
// The package promises:
//
//   - A write whose outcome is unknown is never repeated: it fails with [ErrOutcomeUnknown]. A write
//     that was never sent fails with [ErrConnLost].
//   - A request that a server has throttled is repeated, with pauses and a limit: [ErrOverloaded].
//   - A context that has ended sends nothing, and ends its watches.
//   - The bulk reads of a session wait for about 16 MiB of replies at most.
//   - An expired session is never replaced by a new one: [Conn.Lost] is closed, and every later call
//     fails.
//   - Arguments and results are paths without the chroot.
//   - Every failure is an [*Error] that names the operation and the path, and wraps an error for
//     errors.Is.
//   - A peer that is not ZooKeeper costs little time and no memory.
//
// It prints nothing, reads no flag and no environment.
package ops
