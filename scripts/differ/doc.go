// Package differ (not for other programs) is a differential test. It sends random operation sequences to an embedded
// ensemble and to Apache ZooKeeper, and compares every reply, error, Stat and watch event, and whether the
// connection stays open.
//
// A sequence is a list of steps by a few clients on three servers. Steps cover all operations and their
// failures, sequential znodes, multi, ACLs and identities, quotas, containers and TTLs, all watch types, and
// sessions that close or move to another server. A seed and a sequence number determine the sequence.
//
// Values that necessarily differ between ensembles are normalized. Zxids are compared by rank and sessions by
// client, and timestamps only have to be consistent for each zxid. Sequences run in parallel, so the zxid of
// a read is only checked for not being stale. One sequence in twenty runs alone and compares that zxid too.
//
// A sequence that shows a difference is rerun. If the difference does not recur, it is reported as
// "fleeting", because an Apache server may check a write against a stale tree. Otherwise the sequence is
// minimized and printed.
//
// The test first compares state that the sequences do not cover: the Stat of /zookeeper/config, and the
// leader and quota metrics that mntr lists.
//
// It reads the environment variables DIFFER_SEQUENCES (number of sequences, default 500), DIFFER_SEED and
// DIFFER_ONLY (run only the sequence with this number).
package differ
