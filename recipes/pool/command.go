package pool

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"

	"github.com/zooctl/zooctl/internal/enclosing"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The environment of a command that does a task, beside that of a command under a lock:
// [recipes.EnvLockNode] is [Job.Node], and [recipes.EnvFence] is [Job.Fence].
const (
	EnvTask = "ZOOCTL_TASK" // Job.Task
	EnvTry  = "ZOOCTL_TRY"  // Job.Try
)

// Command returns a function for [WorkerOptions.Do] that runs a command for each task, with the
// payload on its stdin. The end of its output is the result, and its last line on stderr the
// reason of a failure. The command is ended when the task is cancelled or the lease is lost.
func Command(c runner.Command) func(context.Context, Job) Ending { return CommandWith(c, "") }

// CommandWith is [Command] with the payload in place of placeholder in the arguments.
func CommandWith(c runner.Command, placeholder string) func(context.Context, Job) Ending {
	return func(ctx context.Context, j Job) Ending {
		run, err := c.WithItem(runner.Item{Data: j.Payload, Line: j.Line}, placeholder)
		if err != nil {
			return Ending{Code: codeBad, Why: err.Error()}
		}
		out, messages := &tail{limit: j.Output}, &tail{limit: 1 << 10}
		run.Stdout, run.Stderr = out, io.Writer(messages)
		if c.Stderr != nil {
			run.Stderr = io.MultiWriter(c.Stderr, messages)
		}
		run.Env = append(run.Env, EnvTask+"="+j.Task, EnvTry+"="+strconv.Itoa(j.Try),
			recipes.EnvLockNode+"="+j.Node, recipes.EnvFence+"="+strconv.FormatInt(j.Fence, 10))
		if j.Lease != nil {
			run.Env = enclosing.Add(run.Env, j.Lease.Node(), j.Node)
		}
		o, err := runner.Run(ctx, run, j.Lease)
		e := Ending{Code: o.Code}
		e.Output, e.Cut = out.bytes()
		switch {
		case errors.Is(err, runner.ErrNotFound):
			e.Code, e.Why = 127, err.Error()
		case err != nil:
			e.Code, e.Why = cmp.Or(e.Code, 126), err.Error()
		case o.Code != 0:
			e.Why = fmt.Sprintf("exit code %d", o.Code)
			if line := messages.lastLine(); line != "" {
				e.Why += ": " + line
			}
		}
		return e
	}
}

// tail keeps the last bytes that are written to it.
type tail struct {
	mu    sync.Mutex // a process that outlives the command may still write when the output is read
	limit int        // for kept, in bytes
	kept  []byte
	cut   int64 // bytes before those in kept
}

// Write implements io.Writer.
func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = append(t.kept, b...)
	if extra := len(t.kept) - t.limit; extra > 0 {
		t.kept, t.cut = append(t.kept[:0], t.kept[extra:]...), t.cut+int64(extra)
	}
	return len(b), nil
}

// bytes returns the last bytes, and the number of those before.
func (t *tail) bytes() ([]byte, int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return bytes.Clone(t.kept), t.cut
}

// lastLine returns the last 200 bytes of the last line that is not empty.
func (t *tail) lastLine() string {
	all, _ := t.bytes()
	all = bytes.TrimSpace(all)
	line := all[bytes.LastIndexByte(all, '\n')+1:]
	return string(line[max(len(line)-200, 0):])
}
