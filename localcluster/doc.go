// Package localcluster runs ZooKeeper ensembles on this machine, for development and tests. The servers are
// either zooctl's embedded server or an installed Apache ZooKeeper, and both are managed the same way.
//
// [Up] starts a cluster that outlives the calling process, [Temporary] starts a cluster that is removed when
// the process exits, and [Open] finds an existing cluster. [Spec] configures a cluster. The methods of
// [Cluster] stop servers and inject faults. Go tests should use package clustertest.
//
// Guarantees:
//
//   - Each server is a separate process. Its data survives SIGKILL.
//   - A cluster is ready once a write has been committed and read on every server.
//   - A failed start leaves nothing running, and the error includes the tail of the server's log.
//   - Servers listen only on 127.0.0.1, unless [Spec.Listen] or the zoo.cfg given to [Serve] sets another
//     address.
//   - Servers exit with their supervisor, even if it is killed. A temporary cluster and its files are removed
//     when the process that started it exits.
//
// Each cluster has one supervisor process, which starts the servers, holds a lock on the state directory, and
// serves requests on a control socket. Supervisors and embedded servers are started by re-executing the
// calling program, so a program that uses this package must call [Child] first.
package localcluster
