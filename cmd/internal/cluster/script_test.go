package cluster_test

import (
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }

func TestScript(t *testing.T) { cmdtest.Scripts(t) }
