package runner_test

import (
	"io"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/recipes/runner"
)

// churnFor is how long threads come and go: RUNNER_CHURN, a duration.
func churnFor(t *testing.T) time.Duration {
	t.Helper()
	s := os.Getenv("RUNNER_CHURN")
	if s == "" {
		return time.Second
	}
	d, err := time.ParseDuration(s)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// TestCommandOutlivesTheThreadThatForkedIt: a command lives as long as the program that runs it, and not as the thread
// that has forked it: threads end all the time. Orphans that fall to the program keep the
// goroutine that waits for the command busy meanwhile, or it would never leave its thread.
func TestCommandOutlivesTheThreadThatForkedIt(t *testing.T) {
	in, end := io.Pipe()
	defer end.Close()
	k := start(t, t.Context(), `(while :; do (true &); sleep 0.002; done) & read x; kill $!; exit 3`, runner.Command{Stdin: in, NoGuard: true}, nil)
	var wg sync.WaitGroup
	stop := time.Now().Add(churnFor(t))
	threads := 0
	for ; time.Now().Before(stop); threads += 4 {
		for range 4 {
			wg.Go(func() {
				runtime.LockOSThread() // without an Unlock the thread ends with the goroutine
				time.Sleep(time.Millisecond)
			})
		}
		wg.Wait()
	}
	_, _ = io.WriteString(end, "end\n")
	if o, err := k.wait(); o != (runner.Outcome{Code: 3}) || err != nil {
		t.Errorf("%+v %v", o, err)
	}
	t.Logf("%d threads have ended meanwhile", threads)
}
