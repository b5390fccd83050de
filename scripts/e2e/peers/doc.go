// Package peers (not for other programs) tests that third-party clients get the same results from the embedded
// ensemble as from Apache ZooKeeper. Each peer is a program that performs typical operations through one client
// library and prints one line per operation:
//
//   - kazoo, in Python, with its recipes
//   - gozk, in Go, with go-zookeeper
//   - node, in JavaScript, with node-zookeeper-client
//   - curator, in Java, with Apache Curator and its recipes
//   - zkcli, a command file for Apache's zkCli
//
// The test runs them on both engines and compares their output with the transcripts in testdata, which were
// recorded with Apache ZooKeeper. Zxids and session IDs are replaced by their rank; everything else must be
// equal.
//
// The programs in the queues directory check that kazoo and Curator can share queues with zooctl.
//
// The Go peer runs on the embedded ensemble with only Go installed. The other tests need Python, Node.js,
// Java and Apache ZooKeeper. Set ZOOCTL_TEST_APACHE=required where these are installed.
package peers
