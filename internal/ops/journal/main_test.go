package journal_test

import (
	"os"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }
