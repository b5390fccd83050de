package safeguards_test

import (
	"testing"

	"github.com/zooctl/zooctl/scripts/scripttest"
)

func TestMain(m *testing.M) { scripttest.Main(m) }
