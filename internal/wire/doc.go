// Package wire encodes and decodes the ZooKeeper client protocol: frames, records, opcodes, error codes and event
// types.
//
// Both the client and the embedded server use it, and tests compare it with frames captured from Apache
// ZooKeeper. It guarantees the following:
//
//   - Decoding never panics, and its allocations are bounded by the input size. Every length is checked
//     against the rest of the frame before it is used.
//   - A [Decoder] keeps its first error, so callers can decode a whole record and check once at the end.
//   - Encoding appends to the caller's slice and allocates nothing else.
//
// The only I/O is in [ReadFrame]. The package does not deal with sessions, trees or retries.
//
// Records use Apache ZooKeeper's "jute" serialization: big-endian integers, one byte for a bool, and a 32-bit
// length before each string, buffer or vector. A length of -1 means null. For buffers, null is distinct from
// empty.
package wire
