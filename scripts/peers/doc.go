// Package peers shows that other clients see the same on the embedded ensemble as on
// Apache ZooKeeper. Each peer is a program that does what programs do with ZooKeeper,
// through one client library, and prints a line for each operation:
//
//   - kazoo, in Python, with its recipes
//   - gozk, in Go, with go-zookeeper
//   - node, in JavaScript, with node-zookeeper-client
//   - curator, in Java, with Apache Curator and its recipes
//   - zkcli, a file of commands for Apache's own zkCli
//
// The test runs them on both engines, and compares the transcripts with those in testdata, which come from
// Apache ZooKeeper. Zxids and session ids are replaced by their rank; everything else must be equal.
//
// Besides, kazoo and Curator share queues with zooctl's own recipes, in queues.
//
// With Go alone, the Go peer runs on the embedded ensemble. The others need Python,
// Node.js, Java and Apache ZooKeeper; ZOOCTL_TEST_APACHE=required says that these are there.
package peers
