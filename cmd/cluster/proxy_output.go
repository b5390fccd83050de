package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/proxy"
	"github.com/zooctl/zooctl/cmd/internal/proxy/summary"
	"github.com/zooctl/zooctl/cmd/internal/proxy/trace"
	"github.com/zooctl/zooctl/cmd/internal/proxy/traffic"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
)

// lastLines is how long an interrupted proxy waits for the reader of its trace.
const lastLines = 3 * time.Second

// readerPause is the time between two searches for the reader of a named pipe.
const readerPause = 50 * time.Millisecond

// proxyOutput is where the events of a proxy go.
type proxyOutput struct {
	screen  render.Printer // stdout, or stderr if stdout belongs to a command
	notices *proxy.Notices
	trace   *trace.Trace     // or nil
	summary *summary.Summary // or nil
	log     *os.File         // or nil
}

func openProxyOutput(ctx context.Context, a *cli.App, flags *proxyFlags, hasCommand bool) (*proxyOutput, error) {
	o := &proxyOutput{screen: render.Printer{Out: a.Out, Terminal: a.Terminal, Format: a.Output}}
	if hasCommand {
		o.screen.Out, o.screen.Terminal = a.Err, isTerminal(a.Err)
	}
	tracePrinter := o.screen
	if flags.log != "" {
		var err error
		if o.log, err = openLog(ctx, a, flags.log); err != nil {
			return nil, cli.WriteError("log", flags.log, err)
		}
		tracePrinter.Out, tracePrinter.Terminal = o.log, isTerminal(o.log)
	}
	o.notices = proxy.StartNotices(a.Warn)
	if quiet := hasCommand && a.Quiet; o.log != nil || (!flags.summary && !quiet) {
		o.trace = trace.Start(tracePrinter, o.notices.AddSlowTrace)
	}
	if flags.summary {
		o.summary = summary.New()
	}
	return o, nil
}

// openLog waits until a named pipe has a reader. A plain open would too, but no signal would end it.
func openLog(ctx context.Context, a *cli.App, name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		probe, err := awaitReader(ctx, name, sync.OnceFunc(func() { a.Notice("--log " + name + ": waiting for a reader of this pipe") }))
		if err != nil {
			return nil, err
		}
		defer probe.Close() // only after the open below: else the reader would see the end
	}
	return os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
}

// awaitReader opens a named pipe without blocking. Not every system's writes to the result wait for room.
func awaitReader(ctx context.Context, name string, onWait func()) (*os.File, error) {
	for {
		pipe, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if !errors.Is(err, syscall.ENXIO) {
			return pipe, err
		}
		if onWait(); !ops.Pause(ctx, readerPause) {
			return nil, context.Cause(ctx)
		}
	}
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

func (o *proxyOutput) observe(e traffic.Event) {
	if o.summary != nil {
		o.summary.Add(e)
	}
	if o.trace != nil {
		o.trace.Add(e)
	}
}

// traceEnded is closed if the trace cannot be written.
func (o *proxyOutput) traceEnded() <-chan struct{} {
	if o.trace == nil {
		return nil
	}
	return o.trace.Done()
}

// close writes the rest of the trace, and the summary. The proxy must have ended.
func (o *proxyOutput) close(ctx context.Context) (err error) {
	if o.trace != nil {
		if o.trace.Close(); awaitWriter(ctx, o.trace.Done()) {
			err = o.trace.Err()
		}
	}
	if o.log != nil {
		if err = cmp.Or(err, o.log.Close()); err != nil {
			err = cli.WriteError("log", o.log.Name(), err)
		}
	}
	o.notices.Close()
	awaitWriter(ctx, o.notices.Done())
	if o.summary != nil {
		if file, ok := o.screen.Out.(*os.File); ok && o.screen.Terminal {
			o.screen.Width, _, _ = term.GetSize(int(file.Fd())) // 0 is no limit
		}
		if o.screen.Terminal && ctx.Err() != nil {
			fmt.Fprintln(o.screen.Out) // after the ^C
		}
		err = cmp.Or(err, o.screen.Print(o.summary.Report().View(o.screen)))
	}
	return err
}

// awaitWriter reports whether a writer is done. After a signal it gives up on one whose reader does not read.
func awaitWriter(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	case <-ctx.Done():
	}
	select {
	case <-done:
		return true
	case <-time.After(lastLines):
		return false
	}
}
