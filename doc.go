// Package zooctl is the root of the module, and exports nothing. The zooctl command is in cmd/zooctl.
//
// Go programs usually start with one of these packages:
//
//   - [github.com/zooctl/zooctl/ops] is the ZooKeeper client.
//   - [github.com/zooctl/zooctl/ops/watch] streams changes to znodes.
//   - [github.com/zooctl/zooctl/recipes] implements locks and semaphores. Its subpackages implement elections,
//     queues and the other recipes.
//   - [github.com/zooctl/zooctl/localcluster/clustertest] starts ZooKeeper ensembles for tests, without Java.
//
// A package whose synopsis says "not for other programs" is an implementation detail of zooctl.
//
// The guide docs/guides/go.md has a complete example.
package zooctl
