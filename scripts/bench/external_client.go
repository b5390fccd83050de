package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// externalClient is a client process written in another language. For each input line it runs one measurement and
// prints a line of numbers. It exits when stdin is closed.
type externalClient struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Reader
	stderr strings.Builder
}

func startExternalClient(ctx context.Context, name string, args ...string) (*externalClient, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}

	p := &externalClient{cmd: cmd, in: in, out: bufio.NewReader(out)}
	cmd.Stderr = &p.stderr
	return p, cmd.Start()
}

// runMeasurement sends line to the client and scans its reply into the pointers in numbers.
func (c *externalClient) runMeasurement(line any, numbers ...any) error {
	_, err := fmt.Fprintln(c.in, line)
	if err == nil {
		_, err = fmt.Fscanln(c.out, numbers...)
	}
	if err != nil {
		c.stop()
		return fmt.Errorf("%w: %s", err, c.stderr.String())
	}
	return nil
}

func (c *externalClient) stop() { _ = errors.Join(c.in.Close(), c.cmd.Wait()) } // the results have already been read
