package simtest_test

import (
	"os"
	"runtime/debug"
	"testing"

	"github.com/zooctl/zooctl/recipes/internal/job"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // each session allocates megabytes of buffers while the live heap is tiny, so collect less often
	job.SimulatedRun = runSimulatedCommand
	os.Exit(m.Run())
}
