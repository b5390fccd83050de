// Package datadir reads the snapshots and transaction logs of Apache ZooKeeper 3.4 to 3.9.
//
// [Open] finds the files. [Dir.Load] replays them to a tree, [Dir.Changes] lists the transactions, and
// [Dir.Check] says what a server would make of them. The package opens files only to read them, so a
// server may be running.
//
// Apache starts with a part of a log missing, and deleted znodes come back. Load refuses such a tree.
package datadir
