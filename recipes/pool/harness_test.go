package pool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

var dial = testzk.Dial

func connect(ctx context.Context, servers string, session time.Duration) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: session, ConnectTimeout: testwait.Timeout})
}

func submit(t testing.TB, c *ops.Conn, tasks ...pool.Task) []string {
	t.Helper()
	ids := must.Get(pool.Submit(t.Context(), c, "/pool", tasks))(t)
	return ids
}

// awaitResults waits for all tasks and returns their results by ID.
func awaitResults(t testing.TB, c *ops.Conn) map[string]pool.Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	list := must.Get(pool.Wait(ctx, c, "/pool", nil, 0))(t)
	byID := make(map[string]pool.Result)
	for _, r := range list {
		_, twice := byID[r.Task]
		assert.False(t, twice, "Wait returned two results for %v", r.Task)
		byID[r.Task] = r
	}
	return byID
}

// localWorker is a pool worker that runs in a goroutine of the test process.
type localWorker struct {
	conn  *ops.Conn
	drain chan struct{}
	once  sync.Once
	done  chan struct{}
	err   error
}

// startWorker starts a worker on a new session. The worker runs until it is asked to stop or the test finishes.
func startWorker(t testing.TB, servers string, opts pool.WorkerOptions) *localWorker {
	t.Helper()

	c := must.Get(connect(t.Context(), servers, testwait.SessionTimeout))(t)
	h := &localWorker{conn: c, drain: make(chan struct{}), done: make(chan struct{})}
	opts.Drain = h.drain
	opts.OnMessage = func(line string) { t.Log(opts.Name + ": " + line) }

	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	go func() {
		defer close(h.done)
		h.err = pool.Work(ctx, c, "/pool", opts)
	}()
	t.Cleanup(func() {
		stop()
		<-h.done
		_ = c.Close()
	})
	return h
}

// drainAndWait asks the worker to stop taking tasks, waits for Work to return, and returns its error.
func (w *localWorker) drainAndWait(t testing.TB) error {
	t.Helper()
	w.once.Do(func() { close(w.drain) })
	select {
	case <-w.done:
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the drained worker returns")
	}
	return w.err
}

// echo returns the payload of a task as its output.
func echo(_ context.Context, j pool.Job) pool.Ending { return pool.Ending{Output: j.Payload} }

// envWorker names the environment variable that makes the test binary run as a worker. Its value is a workerProcess
// in JSON.
const envWorker = "POOL_TEST_WORKER"

// workerProcess configures a worker that runs as a separate process.
type workerProcess struct {
	Servers string
	Name    string
	Log     string        // file to which the worker appends a line whenever it starts a task
	Took    time.Duration // how long each task takes
	Session time.Duration
	Lead    bool
}

func (p workerProcess) start(t testing.TB) *exec.Cmd {
	t.Helper()

	config := must.Get(json.Marshal(p))(t)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), envWorker+"="+string(config), "GORACE=atexit_sleep_ms=0")
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	testproc.KillOnTestExit(cmd)
	require.NoError(t, cmd.Start())
	return cmd
}

// workerMain runs tasks until the process is killed. It opens a new session whenever its session is lost.
func workerMain() int {
	var p workerProcess
	if err := json.Unmarshal([]byte(os.Getenv(envWorker)), &p); err != nil {
		panic(err)
	}

	log, err := os.OpenFile(p.Log, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		panic(err)
	}

	do := func(ctx context.Context, j pool.Job) pool.Ending {
		_, _ = fmt.Fprintf(log, "%s %d\n", j.Task, j.Fence)
		select {
		case <-time.After(p.Took):
		case <-ctx.Done():
		}
		return pool.Ending{}
	}

	ctx := context.Background()
	for {
		c, err := connect(ctx, p.Servers, p.Session)
		if err == nil {
			err = pool.Work(ctx, c, "/pool", pool.WorkerOptions{Name: p.Name, NeverLead: !p.Lead, Do: do})
			_ = c.Close()
		}
		if err != nil && !errors.Is(err, ops.ErrNoServer) && !errors.Is(err, ops.ErrSessionExpired) {
			fmt.Fprintln(os.Stderr, p.Name, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}
