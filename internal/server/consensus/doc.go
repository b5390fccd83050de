// Package consensus implements a replicated log on top of the Raft library, which no other package uses. It orders the
// proposals from all servers, persists them on a quorum, and applies them to a state machine on each server. [Start]
// runs a [Node] that feeds a [Machine].
//
// Guarantees:
//
//   - Every [Machine] receives the same entries in the same order, each after a quorum has persisted it.
//   - Proposals from one server keep their order between calls to [Machine.Changed].
//   - [Machine.Changed] is called whenever proposals may have been lost. The package never retries a
//     proposal.
//   - After a disk error, the node stops and reports the error.
//
// The package is independent of the ZooKeeper protocol. It validates every length that a peer sends, and
// accepts only peers that prove they know the ensemble's secret.
//
// When the leader's process exits, its connections break and new ones are refused, so the other servers start
// an election immediately. The election timeout is needed only for an unresponsive leader. It is long, so
// that a leader on an overloaded machine is not replaced.
//
// # Goroutines
//
// The Raft loop owns the Raft state: it handles input from peers and proposers, sends messages, and applies
// committed entries. The appender writes to disk and then sends the messages that depend on that write. A
// leader therefore sends entries before its own fsync, and a follower acknowledges them after its fsync. Both
// goroutines use only non-blocking writes to peers. Each peer has a goroutine that dials it and sends any
// remaining data, and each incoming connection has a receiving goroutine. [Node.Stop] waits for all of them.
package consensus
