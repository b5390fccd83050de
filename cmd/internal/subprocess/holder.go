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
	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/sys/reexec"
)

// HolderRole is the role name (see package reexec) under which zooctl restarts itself as a holder: a
// background process that holds a lock or an ephemeral znode for a script.
//
// The holder reads the secrets that the user typed from stdin, and writes messages to stderr. Once it holds
// the resource, it writes the command's output to stderr between two NUL bytes. It releases the resource if
// stdin is closed without outputAck.
const HolderRole = "background"

// outputAck tells a holder that the foreground command received its output and will succeed.
const outputAck = '!'

// Holder describes a zooctl command line to run in a holder process.
type Holder struct {
	Words, Env []string // command-line arguments and environment
	Secrets    map[string][]byte
	Out, Err   io.Writer // receive the holder's output and messages
}

// Start starts the holder and waits until it holds the resource. If it exits first, the error carries its
// exit code.
func (h Holder) Start(ctx context.Context) error {
	run, err := reexec.Command(HolderRole, programName, h.Env)
	if err != nil {
		return err
	}
	run.Args = append(run.Args, h.Words...)
	setNewSession(run)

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

	// The holder writes its messages to stderr, followed by the command's output between two NUL bytes.
	r := bufio.NewReader(stderr)
	var output bytes.Buffer
	if err = copyUntil(0, h.Err, r); err == nil {
		err = copyUntil(0, &output, r)
	}

	switch {
	case err == nil && stop():
		_, _ = stdin.Write([]byte{outputAck}) // if the holder has just died, 'lock check' will report that
		_, err = output.WriteTo(h.Out)
		return errors.Join(err, run.Process.Release())
	// If err is nil, SIGTERM came too late. Closing stdin makes the holder exit.
	case err == nil, errors.Is(err, io.EOF):
		_ = stdin.Close()
		return earlyExitError(ctx, run.Wait())
	}
	return err
}

// earlyExitError returns the error for a holder that exited before it acquired the resource.
func earlyExitError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return failure.Reported(exit.ExitCode())
	}
	if err == nil {
		err = errors.New("exited before acquiring the lock or znode")
	}
	return fmt.Errorf("background process: %w", err)
}

// copyUntil copies input up to a delimiter, without buffering it. It fails with io.EOF if the delimiter is
// missing.
func copyUntil(end byte, w io.Writer, r *bufio.Reader) error {
	for {
		if _, err := r.Peek(1); err != nil {
			return err
		}

		text, _ := r.Peek(r.Buffered())
		part, _, found := bytes.Cut(text, []byte{end})
		if _, err := w.Write(part); err != nil {
			return err
		}

		n := len(part)
		if found {
			n++
		}
		if _, err := r.Discard(n); err != nil || found {
			return err
		}
	}
}

// HolderProcess is the counterpart of [Holder] inside the background process.
type HolderProcess struct {
	PID     int // the resource is held until this process exits
	In      io.Reader
	Err     io.Writer
	Secrets *map[string][]byte // receives the secrets that the user typed
	Signals *Signals
}

// Serve calls keep with a context that is cancelled when process h.PID exits. keep must acquire the resource,
// write the command's output to output, and then call onAcquired. From then on signals do not cancel the
// context, because the script may receive the same signal and needs the resource during its cleanup. See also
// [UntilKilled].
func (h HolderProcess) Serve(line context.Context, keep func(ctx context.Context, output io.Writer, onAcquired func()) error) error {
	if err := json.NewDecoder(h.In).Decode(h.Secrets); err != nil {
		return err
	}
	scriptExited, err := hold.Ended(h.PID)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(line)
	defer cancel()
	go func() { // may run until this process exits
		<-scriptExited
		cancel()
	}()

	go func() { // runs until the foreground command closes the pipe
		if rest, _ := io.ReadAll(h.In); bytes.IndexByte(rest, outputAck) < 0 {
			cancel() // the foreground command failed or was killed, so nobody knows about the lock
		}
	}()

	var output bytes.Buffer
	err = keep(ctx, &output, sync.OnceFunc(func() {
		h.Signals.Suspend()
		if ctx.Err() != nil {
			return
		}
		// The write fails only if nobody is waiting for the output.
		_, _ = h.Err.Write(append(append([]byte{0}, output.Bytes()...), 0))
	}))

	if ctx.Err() != nil && line.Err() == nil {
		return nil
	}
	return err
}
