package subprocess

import (
	"os"
	"runtime"
)

// UseOneProcessor sets GOMAXPROCS to 1 unless the environment sets it. A program that mostly waits for jobs
// then starts and wakes fewer threads.
func UseOneProcessor() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1)
	}
}
