package subprocess

import (
	"os"
	"runtime"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// UseOneProcessor sets GOMAXPROCS to 1 unless the environment sets it. A program that mostly waits for jobs
// then starts and wakes fewer threads.
func UseOneProcessor() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1)
	}
}

// PrepareWorkerThreads limits a worker to one processor and starts its threads in advance, because its jobs
// may exhaust the process limit.
func PrepareWorkerThreads() {
	UseOneProcessor()
	ownprocess.ReserveThreads(2)
}
