// Package wal implements a segmented write-ahead log. [Open] replays a log, and [Log.Append] adds records to it.
//
// Guarantees, unless [Options.NoSync] is set:
//
//   - When [Log.Append] returns nil, the record is durable. Each append costs one fdatasync (fsync outside
//     Linux), plus two fsyncs if it starts a segment.
//   - [Open] replays every acknowledged record, in order. It truncates a partial record left by a crash.
//   - If a damaged record is followed by an intact record, Open fails and reports the file and offset. It
//     does not attempt a repair.
//   - Once an Append has failed, every later Append fails, because the state of the page cache is unknown.
//
// The package does not interpret records and does not lock the directory. The caller must ensure that only
// one process uses it.
//
// etcd's wal and snap packages are not used because they would pull in gRPC, protocol descriptors and
// Prometheus. That costs 200 packages, 6 MB, and a third of the run time of 'zooctl get'. They also cannot
// report where a log is damaged.
//
// # Format
//
// A log is a sequence of segment files, named by their number in hexadecimal. A segment begins with a header:
// magic, salt, segment number, number of its first record, checksum. The records follow, aligned to 8 bytes:
//
//	length   4 bytes   length of the data, never 0
//	checksum 4 bytes   CRC-32C of the salt, the rest of this header, and the data
//	number   8 bytes   sequence number, incremented for each record
//	tag      8 bytes   supplied by the caller
//	data
//
// Integers are little-endian. The rest of a segment is zero-filled. Each log has a random salt, so that
// client data cannot be mistaken for a record.
//
// Append syncs each record before writing the next. A damaged record that is followed by an intact record
// must therefore have been acknowledged, and the log is rejected. A damaged final record is treated as a torn
// write and discarded, unless it is the first record of its segment, which was synced before the segment
// became visible.
package wal
