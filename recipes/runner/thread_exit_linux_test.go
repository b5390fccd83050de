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

// Linux sends a child its parent-death signal (PR_SET_PDEATHSIG) when the thread that forked it exits, even if the
// parent process lives on. The test makes many threads exit, and the child must survive. The child keeps creating
// orphan processes to wake the goroutine that reaps them, so that Go can move that goroutine to another thread.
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
