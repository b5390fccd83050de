// Package histories (not for other programs) is a Jepsen-style consistency test. It records the operations of
// concurrent clients while servers are killed, paused, partitioned and restarted, and then checks the history
// against ZooKeeper's guarantees:
//
//   - Writes, and reads after a sync, are linearizable. Porcupine checks this per znode, and zxid order
//     checks it across znodes. No server has lost an acknowledged write at the end.
//   - Every read reflects the tree at the zxid in its reply. That zxid never decreases within a session, even
//     if the session moves between servers.
//   - A write with an unknown outcome takes effect before its session is resumed, or never.
//   - Sequence numbers are unique and increase in real-time order.
//   - An ephemeral znode exists while its session is alive, and not afterwards. A session does not expire
//     before its timeout.
//   - A watch event arrives before any reply that reflects the change.
//
// A history is a plain list of records, so the checks are independent of the clients and servers that
// produced it. Tests with deliberately corrupted histories verify that each check detects its violation.
//
// The tests read these environment variables:
//
//   - HISTORY_SECONDS: how long to record (default 4).
//   - HISTORY_SEED: the seed for operations and faults. Timing also affects the outcome.
//   - HISTORY_KILLS: the number of kills in the test that only kills servers.
//   - HISTORY_DIR: where to save a failing history and its Porcupine visualization.
package histories
