package subprocess

import (
	"os"
	"runtime"

	"github.com/zooctl/zooctl/internal/sys/ownprocess"
)

// UseOneProcessor is for a program that mostly waits for its jobs. It then starts fewer threads, and spends no time on
// waking them.
func UseOneProcessor() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1)
	}
}

// KeepThreadsFew prepares a worker. It starts its threads now, since its jobs may use up the limit of processes.
func KeepThreadsFew() {
	UseOneProcessor()
	ownprocess.ReserveThreads(2)
}
