package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/meter"
	"github.com/zooctl/zooctl/internal/wire/relay"
)

// fleetOperations is the number of operations over which a fleet's load is averaged.
const fleetOperations = 5

// fleet is a set of clients that use one recipe through a counting proxy.
type fleet struct {
	fleetRecipe
	fleetResult
	size int
	path string
	bed  testbed

	meter   meter.Meter
	proxy   *relay.Relay
	gate    *os.File     // a FIFO; each newline lets one job finish
	lines   atomic.Int64 // clients report their progress by printing lines
	started int
	clients sync.WaitGroup
	fail    context.CancelCauseFunc
}

// Write counts the lines that the clients print.
func (f *fleet) Write(b []byte) (int, error) {
	f.lines.Add(int64(bytes.Count(b, []byte("\n"))))
	return len(b), nil
}

// measure fills in f.fleetResult. It holds starting during the start of the clients, which needs the most CPU time.
func (f *fleet) measure(ctx context.Context, o *options, starting *sync.Mutex) (err error) {
	if err := f.prepare(ctx, f.setup); err != nil {
		return err
	}
	defer func() { _ = f.gate.Close() }()

	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	f.proxy = f.meter.Proxy(listener, f.bed.servers)
	defer f.proxy.Close(0)
	defer f.clients.Wait()
	ctx, f.fail = context.WithCancelCause(ctx)
	defer f.fail(nil)

	// The steps below report errors through f.fail, and do nothing once ctx is done.
	starting.Lock()
	f.start(ctx, f.size)
	f.until(ctx, "the clients to connect", func() bool { return len(f.proxy.Links()) >= f.size })
	starting.Unlock()
	f.awaitLines(ctx, f.readyLines(f.size))

	if f.neverIdle {
		f.meter.Take()
		before := int(f.lines.Load())
		f.awaitLines(ctx, before+2*f.size)
		f.busy, f.operations = f.meter.Take(), int(f.lines.Load())-before
		return context.Cause(ctx)
	}

	f.settle(ctx, o.duration)
	entering := f.meter.Take()
	f.check(pause(ctx, o.idleDuration))
	f.idle = f.meter.Take()

	if f.operate == nil {
		f.finishJobs(f.size)
		f.until(ctx, "the clients to exit", func() bool { return len(f.proxy.Links()) == 0 })
		f.busy, f.operations = f.meter.Take().Plus(entering), f.size
		return context.Cause(ctx)
	}

	for ; f.operations < fleetOperations; f.operations++ {
		before := int(f.lines.Load())
		f.awaitLines(ctx, before+f.operate(ctx, f))
		f.settle(ctx, o.duration)
	}
	f.busy = f.meter.Take()
	return context.Cause(ctx)
}

// prepare creates the fleet's directory and runs the setup script. The caller must close f.gate.
func (f *fleet) prepare(ctx context.Context, setup string) (err error) {
	if err := errors.Join(os.Mkdir(f.bed.dir, 0o700), f.shell(ctx, "mkfifo -m 600 gate; "+setup)); err != nil {
		return err
	}

	f.gate, err = os.OpenFile(filepath.Join(f.bed.dir, "gate"), os.O_RDWR, 0)
	return err
}

func (f *fleet) check(err error) {
	if err != nil {
		f.fail(err)
	}
}

// variables returns the environment variables that the scripts in fleetRecipes use.
func (f *fleet) variables(servers string) []string {
	repository, _ := os.Getwd() // on failure, the kazoo clients do not start
	return []string{
		"PATH=" + filepath.Dir(f.bed.zooctl) + ":" + os.Getenv("PATH"), "ZOOCTL_SERVERS=" + servers,
		"repository=" + repository, "path=" + f.path, fmt.Sprint("size=", f.size),
	}
}

// shell runs a script whose requests are not counted.
func (f *fleet) shell(ctx context.Context, script string) error {
	cmd := f.bed.command(ctx, "sh", "-ec", script)
	cmd.Env = append(cmd.Env, f.variables(f.bed.servers)...)
	return withStderr(cmd, cmd.Run())
}

// start starts n more clients, which run until ctx is done.
func (f *fleet) start(ctx context.Context, n int) {
	first := f.started
	f.started += n
	if f.session != nil {
		for i := first; i < f.started && ctx.Err() == nil; i++ {
			f.clients.Go(func() { f.check(f.session(ctx, f, i)) })
			f.check(pause(ctx, 5*time.Millisecond)) // stay within the server's listen backlog
		}
		return
	}
	f.startScript(ctx, fmt.Sprintf("for i in $(seq %d %d); do %s & done", first, f.started-1, f.command), f.proxy.Addr(), f)
}

// startScript starts a script whose background processes are clients of server. They run until ctx is done.
func (f *fleet) startScript(ctx context.Context, script, server string, stdout io.Writer) {
	// The shell kills the clients when its stdin is closed, so they cannot outlive the benchmark.
	cmd := f.bed.command(ctx, "bash", "-c", script+"\nread _; kill -9 $(jobs -pr); wait")
	cmd.Env, cmd.Stdout, cmd.SysProcAttr = append(cmd.Env, f.variables(server)...), stdout, newSessionProcAttr(false)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		f.fail(err)
		return
	}
	cmd.Cancel = stdin.Close
	cmd.Stderr = untilDone{ctx, os.Stderr}
	f.clients.Go(func() { f.check(cmd.Run()) })
}

// untilDone discards output once ctx is done, which hides the messages about killed clients.
type untilDone struct {
	ctx context.Context
	to  *os.File
}

func (d untilDone) Write(b []byte) (int, error) {
	select {
	case <-d.ctx.Done():
		return len(b), nil
	default:
		return d.to.Write(b)
	}
}

func (f *fleet) finishJobs(n int) {
	_, err := f.gate.Write(bytes.Repeat([]byte("\n"), n))
	f.check(err)
}

func (f *fleet) until(ctx context.Context, what string, done func() bool) {
	ctx, cancel := context.WithTimeoutCause(ctx, 2*ensembleTimeout, fmt.Errorf("timed out waiting for %s", what))
	defer cancel()
	for !done() && pause(ctx, 50*time.Millisecond) == nil {
	}
	f.check(context.Cause(ctx))
}

func (f *fleet) awaitLines(ctx context.Context, n int) {
	f.until(ctx, fmt.Sprint(n, " lines of output"), func() bool { return int(f.lines.Load()) >= n })
}

// settle waits until there has been no write or event for the given time.
func (f *fleet) settle(ctx context.Context, quiet time.Duration) {
	last, since := 0, time.Now()
	f.until(ctx, "the clients to become idle", func() bool {
		if l := f.meter.Peek(); l.Writes+l.Events != last {
			last, since = l.Writes+l.Events, time.Now()
		}
		return time.Since(since) >= quiet
	})
}
