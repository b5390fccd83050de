package cli

import (
	"fmt"
	"io"

	"github.com/zooctl/zooctl/cmd/internal/progress"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Print writes a command's result in the selected output format, through a pager if appropriate.
func (o *IO) Print(v render.View) error {
	if o.mayPage(v) {
		return o.Paged(o.line.cmd.Context(), func(w io.Writer) error { return o.printTo(w, v) })
	}
	return o.printTo(o.Out, v)
}

func (o *IO) printTo(w io.Writer, v render.View) error {
	if o.Output == "yaml" {
		if o.printedYAML && !render.IsStream(v) {
			fmt.Fprintln(w, "---") // otherwise consecutive documents would merge
		}
		o.printedYAML = true
	}

	out := newlineTracker{w: w}
	columns, _ := o.Window()
	err := render.Printer{
		Out:      &out,
		Format:   o.Output,
		Terminal: o.Terminal,
		Width:    columns,
		Colour:   palette.Enabled(o.shell.Getenv),
	}.Print(v)

	o.shell.MidLine = out.midLine
	o.recordResult(v, out.wroteAny)
	return err
}

// Progress starts a progress bar, which is shown on stderr if that is a terminal. total is the number of
// steps, or 0 if unknown. The caller must stop the bar before printing anything.
func (o *IO) Progress(what string, total int) *progress.Bar {
	if o.Quiet {
		return progress.Start(nil, what, total)
	}
	return progress.Start(o.Err, what, total)
}

// newlineTracker records whether the last byte written was a newline.
type newlineTracker struct {
	w        io.Writer
	midLine  bool
	wroteAny bool // a byte was written
}

func (t *newlineTracker) Write(b []byte) (int, error) {
	n, err := t.w.Write(b)
	if n > 0 {
		t.midLine = b[n-1] != '\n'
		t.wroteAny = true
	}
	return n, err
}
