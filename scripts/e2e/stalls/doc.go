// Package stalls (not for other programs) checks that a half-broken host does not block healthy ones. Each cell of
// its matrix runs one role, such as a pool worker, on two hosts, and applies one fault in one of three ways:
//
//   - permanent: one host stays broken. The work gets done, or 'status --older' fails.
//   - brief: one host is broken for a moment. No process exits or steps aside, and no job is stopped.
//   - everywhere: both hosts are broken until they are repaired. No process exits, and the work gets done.
//
// A host is a directory, a user ID and a ZooKeeper identity, so the test needs root. 'make stalls' runs a sample,
// and all cells if ZOOCTL_TEST_NIGHTLY is 1. ZOOCTL_TEST_PROGRAM selects another zooctl executable.
package stalls
