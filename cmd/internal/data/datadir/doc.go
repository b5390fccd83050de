// Package datadir reads the snapshots and transaction logs of Apache ZooKeeper 3.4 to 3.10.
//
// [Open] finds the files. [Dir.Load] replays them into a tree, [Dir.Changes] lists the transactions, and
// [Dir.Check] predicts whether a server would start from them or lose data. Files are opened read-only, so
// the server may be running.
//
// Apache ZooKeeper starts even if part of a log is missing, which can resurrect deleted znodes. Load returns
// an error in that case.
package datadir
