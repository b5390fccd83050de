package pool_test

import (
	"os"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) {
	if os.Getenv(envWorker) != "" {
		os.Exit(workerMain())
	}
	os.Exit(clustertest.Main(m))
}
