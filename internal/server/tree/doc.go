// Package tree implements the embedded server's state machine. [Tree.Apply] applies transactions to znodes and
// sessions.
//
// The state machine is deterministic: the same transactions produce the same tree and results on every
// server. Any input that could differ between servers, such as the term, time, session and connection, is
// part of the transaction. The package uses no clock, randomness or network. It starts no goroutines and
// takes no locks, so the caller must not read a Tree while a transaction is being applied.
//
// Behaviour matches Apache ZooKeeper 3.9 as observed on a real server, including the order of checks, the
// Stat fields, sequence numbers, and errors within a multi.
//
// The package enforces ACLs for writes, using the identities in the transaction. For reads, the caller
// enforces them with [Tree.Allowed].
package tree
