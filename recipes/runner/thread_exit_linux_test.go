package runner_test

import (
	"io"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/runner"
)

// churnDuration returns how long the test creates and destroys threads. RUNNER_CHURN overrides the default.
func churnDuration(t *testing.T) time.Duration {
	t.Helper()
	s := os.Getenv("RUNNER_CHURN")
	if s == "" {
		return time.Second
	}
	d := must.Get(time.ParseDuration(s))(t)
	return d
}

// TestCommandOutlivesTheThreadThatForkedIt checks that the command survives when OS threads of this process exit.
// Linux sends the parent-death signal when the forking thread exits, even if the process lives on. The script keeps
// creating orphans, so that the goroutine that reaps them wakes up and can move to another thread.
func TestCommandOutlivesTheThreadThatForkedIt(t *testing.T) {
	testkind.Slow(t)
	in, end := io.Pipe()
	defer end.Close()
	k := start(t, t.Context(), `(while :; do (true &); sleep 0.002; done) & read x; kill $!; exit 3`, runner.Command{Stdin: in, NoGuard: true}, nil)
	var wg sync.WaitGroup
	stop := time.Now().Add(churnDuration(t))
	threads := 0
	for ; time.Now().Before(stop); threads += 4 {
		for range 4 {
			wg.Go(func() {
				runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
				time.Sleep(time.Millisecond)
			})
		}
		wg.Wait()
	}
	_, _ = io.WriteString(end, "end\n")
	o, err := k.wait()
	assert.Equal(t, runner.Outcome{Code: 3}, o, "outcome of the command")
	assert.NoError(t, err, "Run")
	t.Logf("%d threads exited while the command ran", threads)
}
