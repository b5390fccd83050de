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

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// Short names for what every test here uses.
const patience = clustertest.Patience

var (
	dial  = clustertest.Dial
	until = clustertest.Until
)

// lasting is the session timeout of workers that must survive.
const lasting = 30 * time.Second

func connect(ctx context.Context, servers string, session time.Duration) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: session, ConnectTimeout: 20 * time.Second})
}

func submit(t testing.TB, c *ops.Conn, tasks ...pool.Task) []string {
	t.Helper()
	ids, err := pool.Submit(t.Context(), c, "/pool", tasks)
	if err != nil {
		t.Fatal(err)
	}
	return ids
}

// finish waits for all tasks and returns their results by ID.
func finish(t testing.TB, c *ops.Conn) map[string]pool.Result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	list, err := pool.Wait(ctx, c, "/pool", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	byID := make(map[string]pool.Result)
	for _, r := range list {
		if _, twice := byID[r.Task]; twice {
			t.Errorf("%s has two results", r.Task)
		}
		byID[r.Task] = r
	}
	return byID
}

// localWorker is a worker in this process.
type localWorker struct {
	conn  *ops.Conn
	drain chan struct{}
	once  sync.Once
	done  chan struct{}
	err   error
}

// work starts a worker with a session of its own. It runs until it is drained or the test ends.
func work(t testing.TB, servers string, opts pool.WorkerOptions) *localWorker {
	t.Helper()
	c, err := connect(t.Context(), servers, lasting)
	if err != nil {
		t.Fatal(err)
	}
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

// leave drains the worker and waits for its end.
func (h *localWorker) leave(t testing.TB) error {
	t.Helper()
	h.once.Do(func() { close(h.drain) })
	select {
	case <-h.done:
	case <-time.After(patience):
		t.Fatal("the worker does not end")
	}
	return h.err
}

// echo returns the payload of a task as its output.
func echo(_ context.Context, j pool.Job) pool.Ending { return pool.Ending{Output: j.Payload} }

// envWorker is the variable that turns this program into a worker. It contains a program as JSON.
const envWorker = "POOL_TEST_WORKER"

// program is a worker in a process of its own.
type program struct {
	Servers string
	Name    string
	Log     string        // gets a line for every task that starts
	Took    time.Duration // for each task
	Session time.Duration
	Lead    bool
}

func (p program) start(t testing.TB) *exec.Cmd {
	t.Helper()
	order, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), envWorker+"="+string(order), "GORACE=atexit_sleep_ms=0")
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd
}

// beWorker runs tasks until the process is killed, with a new session whenever one is lost.
func beWorker() int {
	var p program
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
