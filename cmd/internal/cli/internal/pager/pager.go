// Package pager passes output that does not fit the window to the user's pager.
package pager

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Command returns the shell command that starts the user's pager, or "" if paging is disabled or unavailable.
func Command(getenv func(string) string) string {
	if !hasJobControl || getenv("TERM") == "dumb" {
		return ""
	}
	line := strings.TrimSpace(cmp.Or(getenv("ZOOCTL_PAGER"), getenv("PAGER"), "less"))
	program, _, _ := strings.Cut(line, " ")
	if _, err := exec.LookPath(program); line == "cat" || (err != nil && !strings.ContainsAny(program, `='"$~`)) {
		return ""
	}
	// Tell less to expect UTF-8, which zooctl writes regardless of the locale.
	return "LESS=${LESS--FX}' -RK' LESSCHARSET=${LESSCHARSET-utf-8}; export LESS LESSCHARSET; " + line
}

// Screen describes the terminal and the pager to use on it.
type Screen struct {
	Out, Err       io.Writer
	Columns, Rows  int
	Command        string                 // from [Command]; "" disables paging
	SuspendSignals func() (resume func()) // suspends zooctl's signal handling while the pager runs
}

// Show calls write with s.Out, or with a writer that starts the pager once the window is full.
func (s Screen) Show(ctx context.Context, write func(io.Writer) error) error {
	if s.Command == "" || s.Columns <= 0 || s.Rows <= 0 {
		return write(s.Out)
	}
	p := &pager{Screen: s, ctx: ctx}
	err := write(p)
	if p.exitedEarly { // the user quit the pager early, which is not an error
		err = nil
	}
	return cmp.Or(err, p.close())
}

// pager buffers up to one screen of output. If there is more, it starts the pager program and streams to it.
type pager struct {
	Screen

	ctx context.Context

	buffered    bytes.Buffer
	pipe        *os.File // nil until the program runs
	exited      chan error
	exitedEarly bool // the program exited before reading all output
}

func (p *pager) Write(b []byte) (int, error) {
	if p.pipe != nil {
		n, err := p.pipe.Write(b)
		p.exitedEarly = errors.Is(err, syscall.EPIPE)
		return n, err
	}

	p.buffered.Write(b)
	if p.fits() {
		return len(b), nil
	}

	if err := p.start(); err != nil {
		return 0, err
	}
	_, err := p.Write(p.buffered.Bytes())
	return len(b), err
}

// fits reports whether the window has room for the buffered output and the next prompt.
func (p *pager) fits() bool {
	rows := p.Rows
	for line := range bytes.Lines(p.buffered.Bytes()) {
		width := render.Width(string(line))
		rows -= 1 + max(0, width-1)/p.Columns
		if rows <= 0 {
			return false
		}
	}
	return true
}

func (p *pager) start() error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}

	p.pipe, p.exited = w, make(chan error, 1)
	run := runner.Command{Argv: []string{"sh", "-c", p.Command}, Stdin: r, Stdout: p.Out, Stderr: p.Err, SuspendSignals: p.SuspendSignals}
	go func() { // returns when the program exits; close waits for that
		_, err := runner.Run(p.ctx, run, nil) // the pager's exit code does not affect the command
		_ = r.Close()
		p.exited <- err
	}()
	return nil
}

func (p *pager) close() error {
	if p.pipe == nil {
		_, err := p.buffered.WriteTo(p.Out)
		return err
	}
	_ = p.pipe.Close() // signals EOF; pipe writes are unbuffered, so an error loses nothing
	return <-p.exited
}
