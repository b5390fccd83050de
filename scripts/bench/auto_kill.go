package main

import (
	"context"
	"io"
	"os/exec"
)

// startWithAutoKill starts a program that cannot outlive ctx or this process, and returns its stdout. A wrapper
// shell kills the program when its stdin, a pipe from this process, is closed.
func startWithAutoKill(ctx context.Context, argv ...string) (io.Reader, error) {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", `"$@" & read _; kill $!`, "sh"}, argv...)...)
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	cmd.Cancel = in.Close
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() { _ = cmd.Wait() }() // returns after ctx is cancelled
	return out, nil
}
