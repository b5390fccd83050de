// Package lease computes how long an ephemeral znode certainly exists.
//
// Such a znode is a lock, a permit, leadership, or the claim on a task. The servers delete it when its session
// expires, whatever the client believes. A [Lease] is lost before that can happen: early enough for a command
// to end by itself, and with a deadline by which the command must have ended.
//
// A connected server and its answers prove nothing: a server that has lost the quorum still shows the client
// its own znode after the session has expired. So a lease relies only on writes of the session that a quorum
// has acknowledged ([ops.Conn.Elapsed]). Every few seconds the session sends one small transaction that
// checks the znodes of all its leases and changes nothing.
package lease
