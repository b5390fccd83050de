package subprocess

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops/reexec"
	"github.com/zooctl/zooctl/recipes/hold"
)

// HolderRole is the role of the background process that holds a lock or an ephemeral znode for a script. It
// reads the typed secrets from stdin. It writes its messages to stderr and, once it is the holder, the
// command's answer between two NUL bytes. It lets go unless it then reads answerTaken.
const HolderRole = "background"

// answerTaken tells a holder that the command has got its answer and succeeds.
const answerTaken = '!'

// Holder is a command line to run as such a process.
type Holder struct {
	Words, Env []string
	Secrets    map[string][]byte
	Out, Err   io.Writer // get its answer and its messages
}

// Start returns when the process is the holder, or with its exit status.
func (h Holder) Start(ctx context.Context) error {
	run, err := reexec.Command(HolderRole, programName, h.Env)
	if err != nil {
		return err
	}
	run.Args = append(run.Args, h.Words...)
	inNewSession(run)
	stdin, err := run.StdinPipe()
	if err != nil {
		return err
	}
	defer stdin.Close()
	stderr, err := run.StderrPipe()
	if err != nil {
		return err
	}
	defer stderr.Close()
	if err := run.Start(); err != nil {
		return err
	}
	_ = json.NewEncoder(stdin).Encode(h.Secrets) // if the process has died, its exit status explains why
	stop := context.AfterFunc(ctx, func() { _ = run.Process.Signal(syscall.SIGTERM) })
	defer stop()
	r := bufio.NewReader(stderr)
	var answer bytes.Buffer
	if err = copyUntil(0, h.Err, r); err == nil {
		err = copyUntil(0, &answer, r)
	}
	switch {
	case err == nil && stop():
		_, _ = stdin.Write([]byte{answerTaken}) // 'lock check' reports a process that has died since
		_, err = answer.WriteTo(h.Out)
		return errors.Join(err, run.Process.Release())
	case err == nil, errors.Is(err, io.EOF): // with the answer, the signal has come too late to end the process
		_ = stdin.Close()
		return earlyEnd(ctx, run.Wait())
	}
	return err
}

// earlyEnd returns the error for a process that has ended with err before it held anything.
func earlyEnd(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return failure.Reported(exit.ExitCode())
	}
	if err == nil {
		err = errors.New("it ended before it held anything")
	}
	return fmt.Errorf("the process in the background: %w", err)
}

// copyUntil copies input up to a delimiter, without buffering it. It fails with io.EOF if the delimiter is
// missing.
func copyUntil(end byte, w io.Writer, r *bufio.Reader) error {
	for {
		if _, err := r.Peek(1); err != nil {
			return err
		}
		text, _ := r.Peek(r.Buffered())
		part, _, over := bytes.Cut(text, []byte{end})
		if _, err := w.Write(part); err != nil {
			return err
		}
		n := len(part)
		if over {
			n++
		}
		if _, err := r.Discard(n); err != nil || over {
			return err
		}
	}
}

// Holding is the side of the background process.
type Holding struct {
	PID     int // it holds until this process has ended
	In      io.Reader
	Err     io.Writer
	Secrets *map[string][]byte // gets the typed secrets
	Signals *Signals
}

// Serve calls keep with a context that ends with the process PID. What keep writes to answer before it calls
// held is the answer of the command. From then on no signal ends the context: the script may get the same one, and
// needs what is held for its cleanup. See also [UntilKilled].
func (h Holding) Serve(line context.Context, keep func(ctx context.Context, answer io.Writer, held func()) error) error {
	if err := json.NewDecoder(h.In).Decode(h.Secrets); err != nil {
		return err
	}
	gone, err := hold.Ended(h.PID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(line)
	defer cancel()
	go func() { // ends with this process at the latest
		<-gone
		cancel()
	}()
	go func() { // ends with the process that waits for the answer
		if rest, _ := io.ReadAll(h.In); bytes.IndexByte(rest, answerTaken) < 0 {
			cancel() // it has failed or was killed: no process knows of the lock
		}
	}()
	var answer bytes.Buffer
	err = keep(ctx, &answer, sync.OnceFunc(func() {
		h.Signals.Suspend()
		if ctx.Err() != nil {
			return
		}
		_, _ = h.Err.Write(append(append([]byte{0}, answer.Bytes()...), 0)) // without a reader there is no waiter
	}))
	if ctx.Err() != nil && line.Err() == nil {
		return nil
	}
	return err
}
