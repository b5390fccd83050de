package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
)

// supervisorHandle lets the process that started a supervisor control its lifetime.
type supervisorHandle struct {
	cmd   *exec.Cmd
	stdin io.Closer
	done  chan struct{} // closed when the supervisor has exited
}

// launchSupervisor starts a supervisor and waits until its cluster is ready. If ctx is done first, launchSupervisor
// shuts the supervisor down.
func launchSupervisor(ctx context.Context, o supervisorInput) (*supervisorHandle, *Status, error) {
	o.Avoid = append(o.Avoid, portsToAvoid(o.Dir)...)
	cmd, err := reexecAs(roleSupervisor, "supervisor "+o.State.Name)
	if err != nil {
		return nil, nil, err
	}
	cmd.Dir = "/"

	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	cmd, stdin, stdout, err := startDetached(cmd)
	if err != nil {
		return nil, nil, err
	}

	own := &supervisorHandle{cmd: cmd, stdin: stdin, done: make(chan struct{})}
	stop := context.AfterFunc(ctx, func() { _ = stdin.Close() })
	defer stop()

	var rep supervisorReport
	err = json.NewEncoder(stdin).Encode(o)
	if e := json.NewDecoder(stdout).Decode(&rep); e != nil {
		err = fmt.Errorf("the background process that runs the cluster exited during startup: %w", errors.Join(err, e))
	} else if rep.Fault != nil {
		err = rep.Fault.decode()
	} else {
		err = nil
	}

	go func() { // runs until the supervisor or this process exits
		_ = cmd.Wait() // the supervisor logs its own errors
		close(own.done)
	}()

	if err == nil {
		err = ctx.Err() // if ctx is done, the AfterFunc above closes stdin
	}
	if err != nil {
		_ = stdin.Close() // it may already be closed
		<-own.done
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, nil, err
	}
	return own, rep.Status, nil
}

// startDetached starts a copy of model as a detached process. It tries each of detachAttrs until the system
// permits one.
func startDetached(model *exec.Cmd) (cmd *exec.Cmd, stdin io.WriteCloser, stdout io.Reader, err error) {
	for _, attrs := range detachAttrs() {
		cmd = &exec.Cmd{Path: model.Path, Args: model.Args, Env: model.Env, Dir: model.Dir, SysProcAttr: attrs}
		var err1, err2 error
		stdin, err1 = cmd.StdinPipe()
		stdout, err2 = cmd.StdoutPipe()
		if err = errors.Join(err1, err2); err == nil {
			err = cmd.Start()
		}
		if !errors.Is(err, fs.ErrPermission) {
			break
		}
	}
	return cmd, stdin, stdout, err
}

// detach lets the supervisor outlive this process.
func (h *supervisorHandle) detach() { _ = h.stdin.Close() }

// shutdown closes the supervisor's stdin and waits for it to exit. The cluster must be temporary or still
// being seeded, in which case the supervisor stops and removes it.
func (h *supervisorHandle) shutdown(ctx context.Context) error {
	_ = h.stdin.Close() // it may already be closed
	select {
	case <-h.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
