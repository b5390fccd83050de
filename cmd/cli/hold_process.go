package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/target"
	"github.com/zooctl/zooctl/ops/reexec"
	"github.com/zooctl/zooctl/recipes/hold"
)

// RoleHold is the role of the background process that holds a lock or an ephemeral znode. It writes its
// messages to stderr and, once it is the holder, the command's answer between two NUL bytes.
const RoleHold = "background"

// HoldFor is the value of --pid. A background process of zooctl holds a lock or an ephemeral znode until that
// process ends.
type HoldFor struct{ PID int }

// Flag gives cmd the flag --pid.
func (h *HoldFor) Flag(cmd *cobra.Command) {
	cmd.Flags().IntVar(&h.PID, "pid", 0, "return at once, and continue in the background until the process `P` has ended; $$ is the script itself")
}

// InBackground calls keep in a background process, and returns when keep calls held. The context of keep ends with
// the process of --pid. args are the command's arguments with absolute paths. The answer of the command is
// what keep wrote to a.Out before it called held.
func (a *App) InBackground(cmd *cobra.Command, h HoldFor, args []string, keep func(ctx context.Context, held func()) error) error {
	if !hold.Lives(h.PID) {
		return UsageErrorf(cmd, "--pid: there is no process %d; --pid $$ is the script itself", h.PID)
	}
	if h.PID == os.Getpid() {
		return UsageErrorf(cmd, "--pid: %d is this command itself, as $BASHPID is within $(…): set me=$BASHPID first, and give $me", h.PID)
	}
	if !a.Shell.Background {
		return a.detach(cmd, args)
	}
	if err := json.NewDecoder(a.In).Decode(&a.Shell.Secrets); err != nil {
		return err
	}
	gone, err := hold.Ended(h.PID)
	if err != nil {
		return err
	}
	line := cmd.Context()
	ctx, cancel := context.WithCancel(line)
	defer cancel()
	told := make(chan struct{})
	go func() { // ends with this process at the latest
		<-gone
		cancel()
	}()
	go func() { // ends with the process that waits for the answer
		_, _ = io.Copy(io.Discard, a.In)
		select {
		case <-told:
		default:
			cancel() // it was killed: no process knows of the lock
		}
	}()
	var answer bytes.Buffer
	a.Out = &answer
	err = keep(ctx, sync.OnceFunc(func() {
		close(told)
		_, _ = a.Err.Write(append(append([]byte{0}, answer.Bytes()...), 0)) // without a reader there is no waiter
	}))
	if ctx.Err() != nil && line.Err() == nil {
		return nil
	}
	return err
}

// detach runs the command line again in the background. It returns when that process is the holder, or with
// its exit status.
func (a *App) detach(cmd *cobra.Command, args []string) error {
	if _, err := a.DialConfig(cmd.Context(), 0); err != nil { // it asks for secrets, which has to happen on the terminal
		return err
	}
	t, err := a.Target(cmd.Context())
	if err != nil {
		return err
	}
	run, err := reexec.Command(RoleHold, "zooctl", resolverOf(a).BackgroundEnvironment(t))
	if err != nil {
		return err
	}
	run.Args = append(run.Args, a.retyped(cmd, args)...)
	apart(run)
	waits, err := run.StdinPipe()
	if err != nil {
		return err
	}
	defer waits.Close()
	says, err := run.StderrPipe()
	if err != nil {
		return err
	}
	defer says.Close()
	if err := run.Start(); err != nil {
		return err
	}
	_ = json.NewEncoder(waits).Encode(a.Shell.TypedSecrets()) // if the process has died, its exit status explains why
	stop := context.AfterFunc(cmd.Context(), func() { _ = run.Process.Signal(syscall.SIGTERM) })
	defer stop()
	r := bufio.NewReader(says)
	err = copyUntil(0, a.Err, r)
	if err == nil {
		if err = copyUntil(0, a.Out, r); err == nil {
			return run.Process.Release()
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	err = run.Wait()
	if ctx := cmd.Context(); ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return Reported(exit.ExitCode())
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

// retyped rebuilds the command line with its flags, those of the enclosing shell, and new arguments. The user
// has answered all questions by then.
func (a *App) retyped(cmd *cobra.Command, args []string) []string {
	words := strings.Fields(CommandName(cmd))
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		// The environment passes on the shell's ensemble, and its settings.
		if !f.Changed && (!a.IsSet[f.Name] || f.Value.String() == "" || slices.Contains(target.SettingFlags(), f.Name)) {
			return
		}
		for _, v := range flagValues(f) {
			words = append(words, "--"+f.Name+"="+v)
		}
	})
	return slices.Concat(words, []string{"--yes"}, args)
}
