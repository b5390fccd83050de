// Package lease computes how long an ephemeral znode is guaranteed to exist. [Keep] starts a [Lease],
// [Lease.Ready] waits until it is safe to start work, and [Lease.Lost] signals that the work must stop. Most
// programs use a Lease only through the recipes.Held that embeds it.
//
// An ephemeral znode can represent a lock, a permit, leadership, or a claim on a task. The servers delete it
// when its session expires, whether or not the client notices. A Lease is reported as lost before that can
// happen, early enough for a command to shut down gracefully, and it provides a deadline by which the command
// must have exited.
//
// An open connection and successful reads prove nothing: a server that has lost its quorum still shows the
// client its own znode after the session has expired. A lease therefore relies only on writes that a quorum
// has acknowledged; see [ops.Conn.Elapsed]. Every few seconds the session sends a heartbeat, a small
// transaction that checks the znodes of all its leases and changes nothing.
package lease
