// Package ops is a ZooKeeper client: it reads, writes and watches znodes. Most programs need only [Dial], which
// opens a session, and the methods [Conn.Get], [Conn.Children], [Conn.Create], [Conn.Set], [Conn.Delete] and
// [Conn.Close]:
//
//	conn, err := ops.Dial(ctx, ops.Config{Servers: []string{"zk1:2181"}})
//	…
//	defer conn.Close()
//	data, stat, err := conn.Get(ctx, "/app/config")
//
// [ParseServers] converts a connection string for use in a [Config]. Package ops/watch streams changes, and
// package recipes implements locks. A service uses [Supervise] instead of Dial, which replaces an expired session. The
// guide docs/guides/go.md builds such a service.
//
// Package ops reads no flags or environment variables. It prints nothing, except that Supervise logs by default.
//
// # Guarantees
//
//   - A write whose outcome is unknown is never retried: it fails with [ErrOutcomeUnknown]. A write that was
//     never sent fails with [ErrConnLost].
//   - Cancelling a context does not undo a write that was already sent. The write fails with
//     [ErrOutcomeUnknown], which says "connection lost" and does not match the context's error. Check ctx.Err
//     to recognize a cancellation.
//   - A throttled request is retried with backoff for a limited time, and then fails with [ErrOverloaded].
//   - Once a context is done, no request is sent with it and its watches are cancelled.
//   - The bulk reads of a session have at most about 16 MiB of replies in flight.
//   - An expired session is never replaced silently: [Conn.Lost] is closed, and every later call fails.
//   - Paths in arguments and results are relative to the chroot.
//   - A failed operation returns an [*Error] with the operation and the path. Use errors.Is to test the
//     cause.
//   - A peer that is not a ZooKeeper server is detected quickly and cannot cause a large allocation.
//
// # Context options
//
// Some options are stored in the context, so that they also apply to calls made by other packages:
//
//   - [Fence] and [FenceAt] make every write conditional on locks still being held.
//   - [WithPace] limits the rate of bulk reads.
//
// The remaining options belong to zooctl's internal packages, and other programs cannot set them:
//
//   - dryrun.With records writes in a log instead of sending them. Reads still go to the servers.
//   - zpath.WithOrder changes the order in which [Conn.Scan] visits siblings.
//   - session.AssumeOpenACL lets a recipe create znodes without reading its ACL first. The write is rejected if
//     the session has credentials, TLS or a default ACL.
//   - session.OwnedByProgram followed by session.OneShot marks a one-shot session. Unlike any other session,
//     it is replaced, once, if it expires.
//   - session.CloseAfterRead pipelines the close of a one-shot session after a read, which saves a round trip.
//   - session.ReportDenial makes a watch fail if its znode becomes unreadable.
//   - selector.With tracks which of the user's patterns have matched. Package ops/backup reads it; this
//     package does not.
//   - await.NonBlocking makes a recipe fail instead of waiting. This package does not read it.
//
// # Implementation
//
// A [Conn] is one ZooKeeper session. The go-zookeeper/zk library opens the session and resumes it after a
// connection loss. The library's Dialer returns a transport from this package, which selects a server and
// carries all requests. This lets the package send requests that the library lacks, cancel every wait through
// a context, and know exactly whether a write was sent.
package ops
