package simtest_test

import (
	"context"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/recipes/internal/job"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // each session allocates megabytes of buffers while the live heap is tiny, so collect less often
	job.SimulatedRun = func(ctx context.Context, a job.Attempt) job.Result {
		if command, ok := a.Command.Stdin.(leasedCommand); ok {
			return command.run(ctx, a.Lease)
		}
		return runSimulatedCommand(ctx, a)
	}

	// hold.Keep listens for SIGTERM. The first listener starts goroutines of the runtime, which must not belong to a
	// synctest bubble.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	signal.Stop(signals)

	os.Exit(m.Run())
}
