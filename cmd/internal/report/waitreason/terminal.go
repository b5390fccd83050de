package waitreason

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/await"
)

const (
	showDelay      = 2 * time.Second // shorter waits print nothing
	redrawInterval = time.Second
	defaultColumns = 80
	eraseLine      = "\r\x1b[K"
)

// Show keeps the reason up to date in a status line on stderr, until hide is called. If stderr is not a terminal or
// quiet is set, Show never calls reason, so a script sends no additional requests. hide may be called repeatedly.
func Show(stderr io.Writer, quiet bool, reason Reason) (hide func()) {
	terminal, ok := asTerminal(stderr)
	if quiet || !ok {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		line := statusLine{terminal: terminal}
		defer line.erase()
		for pause := showDelay; await.Sleep(ctx, pause); pause = redrawInterval {
			text, err := reason(ctx)
			if err != nil {
				text = "still waiting; the current state is unknown: " + err.Error()
			}
			if ctx.Err() == nil {
				line.set(render.Escape(text))
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

func asTerminal(w io.Writer) (*os.File, bool) {
	file, ok := w.(*os.File)
	return file, ok && term.IsTerminal(int(file.Fd()))
}

// statusLine is a line on a terminal that is updated in place.
type statusLine struct {
	terminal *os.File
	drawn    string // the text that erase has to remove
	printed  bool   // the user has seen a reason
}

func (l *statusLine) set(text string) {
	switch {
	case !l.canRedraw():
		if l.drawn = ""; !l.printed {
			fmt.Fprintln(l.terminal, "zooctl:", text)
		}
	case text != l.drawn:
		l.drawn = text
		columns, _, _ := term.GetSize(int(l.terminal.Fd())) // zero after an error
		if limit := cmp.Or(columns, defaultColumns); render.Width(text) > limit {
			text = render.Truncate(text, limit-1) + "…"
		}
		// The padding fills the row, so that other output, even of another process, starts on the next row.
		fmt.Fprint(l.terminal, eraseLine+text+strings.Repeat(" ", max(columns-render.Width(text), 0)))
	}
	l.printed = true
}

func (l *statusLine) erase() {
	if l.drawn != "" && l.canRedraw() {
		fmt.Fprint(l.terminal, eraseLine)
	}
}

// canRedraw reports whether the cursor's row may be overwritten. A background job would erase the user's prompt.
func (l *statusLine) canRedraw() bool {
	return os.Getenv("TERM") != "dumb" && !isBackgroundJob(l.terminal)
}
