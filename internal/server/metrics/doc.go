// Package metrics collects a server's metrics and writes them in Prometheus format.
//
// A [Summary] is a lock-free histogram of durations. A [Sample] is one named value. A [Registry] writes one
// server's samples in the Prometheus text format, using the names of Apache ZooKeeper's metrics provider.
// There is no global state, so one process can run several servers.
//
// The package builds on the VictoriaMetrics metrics library but avoids two of its features. The library's
// summaries take a lock for each value and start a goroutine that never exits, and its "# TYPE" lines can
// only be enabled globally. The library is pinned at version 1.35 because later versions read system files at
// program startup, which adds half a millisecond to every command.
package metrics
