// Package differ sends random sequences of operations to an embedded ensemble and to
// one of Apache ZooKeeper, and compares what comes back: every reply, error, Stat and
// event, and whether the connection continues.
//
// A sequence is a list of steps by a few clients on three servers: all operations and their failures,
// sequential znodes, multi, ACLs and identities, quotas, containers and TTLs, all kinds of watches, and
// sessions that end or move to another server. Its seed and number determine it.
//
// Values that must differ between ensembles are compared by relation: zxids by their order, sessions by their
// client, and times by being the same for one zxid. Sequences run in parallel, so the zxid of a read only
// shows that the server is not behind. One sequence in twenty runs alone, and compares that zxid too.
//
// A sequence with a difference is run again. If the difference does not repeat, it is reported as fleeting: an
// Apache server may check a write against a stale tree. Otherwise the sequence is minimized and printed.
//
// Before the sequences, the test compares what they do not show: the Stat of /zookeeper/config, and which metrics
// mntr lists on the leader and for quotas.
//
// The test obeys DIFFER_SEQUENCES (how many, 500 by default), DIFFER_SEED, and
// DIFFER_ONLY (the number of the only sequence to run).
package differ
