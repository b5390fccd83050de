package repl

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

// runPiped runs the commands on stdin. If stdin is empty, as in CI or a container without a terminal, it
// explains how to use the demo, because a silent exit would look like a bug.
func runPiped(ctx context.Context, a *cli.App) int {
	in := &observedReader{Reader: a.IO.In}
	a.IO.In = in
	status := runShell(ctx, a, "")
	if status == 0 && !in.hasData.Load() {
		a.IO.Notice("demo opens a shell on a throw-away ensemble, but there is no terminal and stdin is empty")
		a.IO.Notice("run it in a terminal, or pipe commands into it, one per line")
	}
	return status
}

// observedReader records whether any byte was read.
type observedReader struct {
	io.Reader
	hasData atomic.Bool // atomic because the shell reads stdin on another goroutine
}

func (r *observedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if n > 0 {
		r.hasData.Store(true)
	}
	return n, err
}
