package clock

import (
	"os"
	"os/exec"
	"runtime/pprof"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestLeaseClocksCountSystemSleep in package runner checks the behaviour, but it needs a time namespace.
func TestMonotonicClockIsBootTime(t *testing.T) {
	assert.Equal(t, unix.CLOCK_BOOTTIME, bootTime, "ID of the clock that Now reads")
}

// Every job of a worker reads the clock, and the Go runtime crashes if it needs a thread at the process limit. The test
// runs itself under strace, which slows the system call down as a busy machine does.
func TestSlowClockDoesNotCostAThreadPerReader(t *testing.T) {
	const readers = 30
	if os.Getenv("SLOW_CLOCK") == "" {
		testkind.Program(t, "strace")
		cmd := exec.CommandContext(t.Context(), "strace", "-f", "-o", os.DevNull, "--seccomp-bpf", "-e", "trace=clock_gettime",
			"-e", "inject=clock_gettime:delay_exit=20000", os.Args[0], "-test.run", "^"+t.Name()+"$")
		cmd.Env = append(cmd.Environ(), "SLOW_CLOCK=yes", "GOMAXPROCS=1")

		output, err := cmd.CombinedOutput()
		assert.NoError(t, err, "running under strace:\n%s", output)
		return
	}

	threads := pprof.Lookup("threadcreate")
	before := threads.Count()

	var wg sync.WaitGroup
	for range readers {
		wg.Go(func() { Now() })
	}
	wg.Wait()

	assert.Less(t, threads.Count()-before, readers/5, "new threads for %d readers", readers)
}
