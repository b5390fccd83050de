package cli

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

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/lazyregexp"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Window returns the size of the terminal that shows the answer, or zeros.
func (a *App) Window() (columns, rows int) {
	if f, ok := a.Out.(*os.File); ok && a.Terminal {
		columns, rows, _ = term.GetSize(int(f.Fd())) // zeros after an error
	}
	return columns, rows
}

// mayPage reports whether the command can wait while the user reads v. One that writes may have a
// question to ask or a lock to release.
func (a *App) mayPage(v render.View) bool {
	cmd := a.Line.cmd
	if !a.Terminal || cmd == nil || a.timeout != 0 || cmd.Flags().Changed("follow") {
		return false
	}
	if render.IsStream(v) {
		return spec.Has(cmd, spec.FiniteStream)
	}
	return spec.OnlyReads(cmd) || spec.Of(cmd).Access == spec.AccessLocal
}

// pagerCommand returns the line for sh that pages, or "". A script never waits for a key, even if
// it prints to a terminal.
func (a *App) pagerCommand() string {
	typed := a.atPrompt() || (!a.Shell.InShell && isForegroundJob(a.Out))
	if !hasJobControl || !typed || !a.CanPrompt() || a.NoPager || a.Shell.Getenv("TERM") == "dumb" {
		return ""
	}
	line := strings.TrimSpace(cmp.Or(a.Shell.Getenv("ZOOCTL_PAGER"), a.Shell.Getenv("PAGER"), "less"))
	program, _, _ := strings.Cut(line, " ")
	if _, err := exec.LookPath(program); line == "cat" || (err != nil && !strings.ContainsAny(program, `='"$~`)) {
		return ""
	}
	return "LESS=${LESS--FX}' -RK'; export LESS; " + line
}

// Paged calls write with stdout, or with a writer that starts a pager once the window is full.
func (a *App) Paged(ctx context.Context, write func(io.Writer) error) error {
	columns, rows := a.Window()
	if columns <= 0 || rows <= 0 {
		return write(a.Out)
	}
	p := &pager{app: a, ctx: ctx, command: a.pagerCommand(), columns: columns, rows: rows}
	if p.command == "" {
		return write(a.Out)
	}
	err := write(p)
	if p.quit { // the user has left the pager
		err = nil
	}
	return cmp.Or(err, p.close())
}

// pager holds back one window of output, and passes longer output on to a program as it comes.
type pager struct {
	app           *App
	ctx           context.Context
	command       string
	columns, rows int

	held  bytes.Buffer
	pipe  *os.File // nil until the program runs
	ended chan error
	quit  bool // the program has ended before the output
}

func (p *pager) Write(b []byte) (int, error) {
	if p.pipe != nil {
		n, err := p.pipe.Write(b)
		p.quit = errors.Is(err, syscall.EPIPE)
		return n, err
	}
	p.held.Write(b)
	if p.fits() {
		return len(b), nil
	}
	if err := p.start(); err != nil {
		return 0, err
	}
	_, err := p.Write(p.held.Bytes())
	return len(b), err
}

var colourSequence = lazyregexp.New("\x1b\\[[0-9;]*m")

// fits reports whether the window has room for the held output and the next prompt.
func (p *pager) fits() bool {
	rows := p.rows
	for line := range bytes.Lines(p.held.Bytes()) {
		width := render.Width(string(colourSequence().ReplaceAll(line, nil)))
		rows -= 1 + max(0, width-1)/p.columns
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
	p.pipe, p.ended = w, make(chan error, 1)
	run := runner.Command{Argv: []string{"sh", "-c", p.command}, Stdin: r, Stdout: p.app.Out, Stderr: p.app.Err, Muffle: p.app.Mute}
	go func() { // ends with the program, for which close waits
		_, err := runner.Run(p.ctx, run, nil) // its status says nothing about the answer
		_ = r.Close()
		p.ended <- err
	}()
	return nil
}

func (p *pager) close() error {
	if p.pipe == nil {
		_, err := p.held.WriteTo(p.app.Out)
		return err
	}
	_ = p.pipe.Close() // nothing is buffered
	return <-p.ended
}
