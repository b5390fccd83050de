package clustertest

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster"
)

// Main runs the tests and returns the exit code. Servers are started by re-executing the test binary, so
// TestMain must call Main:
//
//	func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }
func Main(m *testing.M) int {
	if code, ok := localcluster.Child(); ok {
		return code
	}
	return m.Run()
}
