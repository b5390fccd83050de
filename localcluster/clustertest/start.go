// Package clustertest starts real ZooKeeper ensembles for Go tests, without Java. Most programs need only
// [New], [Start] and [Main].
//
//	func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }
//
//	func TestMyService(t *testing.T) {
//		zk := clustertest.New(t, clustertest.Size(3))
//		service := Connect(zk.Servers()) // any ZooKeeper client
//		zk.Kill("leader")
//	}
//
// [New] returns when the servers are ready. They can be killed, paused and isolated, and sessions can be
// expired. The ensemble and its files are removed when the test finishes, even if the test process is killed.
//
// [Ensemble.Proxy] traces client requests and injects faults into the requests that match a rule:
//
//	proxy := zk.Proxy()
//	service := Connect(proxy.Servers())
//	proxy.Fault("lose-reply create /jobs/* at 1") // fails the test unless it fires
//
// Subtests that share an ensemble inject their faults through [Proxy.For] and [Ensemble.For].
//
// [Start] runs embedded servers in the test's own process. They need no TestMain and cannot be killed.
//
// With ZOOCTL_TEST_ENGINE=apache, the same tests run on an installed Apache ZooKeeper.
package clustertest

import (
	"testing"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
)

// Start runs n embedded servers for the duration of the test and returns their connection string.
//
// They share the Go scheduler with the test, so they wait five times as long as usual before they replace a silent
// leader. To test with the usual timing, use [New], whose servers are processes.
func Start(t testing.TB, n int) string {
	t.Helper()
	if Engine() != "embedded" {
		return borrowEnsemble(t, n)
	}
	return testzk.Embedded(t, n, func(*server.Config) {})
}
