// Package server implements the embedded ZooKeeper server. It serves the client protocol and replicates the znode tree
// with its peers. Fill in a [Config], call [Start], and shut down with [Server.Stop]. To run a whole ensemble, use
// package localcluster or clustertest.
//
// This package connects clients to its subpackages: [consensus] replicates the write log to a quorum, [tree]
// is the state machine that applies writes to znodes, [watch] is the watch table, and [session] tracks
// session expiry on the leader.
//
// Guarantees, as in Apache ZooKeeper:
//
//   - A server acknowledges a write after a quorum has persisted it and the server itself has applied it.
//   - Replies on a connection are in request order. A read sees all earlier writes from the same connection.
//   - A client receives a watch event before any reply that reflects the change.
//   - A server replies to a connect request only after applying the session's log entry, so a new connection
//     sees every previously acknowledged write.
//   - A server that has had no leader for longer than an election takes disconnects its clients, and answers
//     only four-letter words.
//
// The server never retries a write whose outcome is unknown, for example after a leader change or a broken
// link to the leader. It closes the connection instead, so the client sees a connection loss.
//
// Four-letter words, AdminServer commands and Prometheus metrics use the same text, keys and names as Apache
// ZooKeeper 3.9. The restore command goes through the log and changes every server; in Apache ZooKeeper it
// changes only the server that receives it.
//
// The server validates every length that it receives. A client that does not read its replies cannot delay
// other clients, and the server never blocks on a socket while holding the tree lock.
//
// # Where the design differs from Apache's
//
//   - Each write carries a connection nonce and a sequence number. Forwarding to the leader is best effort,
//     and a lost proposal is not always noticed. Because both values are in the log, every server rejects a
//     write that follows a gap or comes from a stale connection.
//   - Moving a session to a new connection is a log entry rather than a query to the leader. That costs a
//     disk write per reconnect, but all servers agree on which connection owns the session.
//   - A reconfig stores the target membership in the tree, and the leader works towards it step by step. If
//     the leader fails halfway, the next leader continues. The final entry sets /zookeeper/config and
//     triggers the reply.
//   - During a leadership transfer, clients with no pending requests stay connected, and their new requests
//     are held.
//
// # Locks
//
// The tree has one lock, held for writing while an entry is applied and for reading while a read is answered.
// The lock order is: tree, connection table, a connection's queue, its outbox. The reply to a read is added
// to the outbox under the tree lock, which orders it relative to watch events.
package server
