package holding

import (
	"os"
	"testing"

	_ "github.com/zooctl/zooctl/internal/testutil/testenv"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }
