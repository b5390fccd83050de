// Package progress shows a progress bar on a terminal. [Start] creates a [Bar].
package progress

import (
	"bytes"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"github.com/zooctl/zooctl/cmd/internal/report/statusline"
)

// showDelay is how long an operation must run before its progress bar appears.
const showDelay = 500 * time.Millisecond

// Bar is a progress bar. It is safe for concurrent use.
type Bar struct {
	line      *statusline.Line // nil if the output is not a terminal
	label     atomic.Pointer[string]
	total     int
	startedAt time.Time

	mu        sync.Mutex
	container *mpb.Progress // nil until the bar appears
	bar       *mpb.Bar
}

// Start returns a bar with the given label and total number of steps; 0 means the total is unknown. The bar
// appears only if w is a terminal, and not while the process is a background job. The caller must call Stop.
func Start(w io.Writer, label string, total int) *Bar {
	b := &Bar{total: total, startedAt: time.Now()}
	b.label.Store(&label)

	terminal, ok := statusline.AsTerminal(w)
	if ok {
		b.line = &statusline.Line{Terminal: terminal}
	}
	return b
}

// Set sets the number of completed steps.
func (b *Bar) Set(done int) { b.Show("", done) }

// Show is like Set, but also replaces the bar's label unless label is empty.
func (b *Bar) Show(label string, done int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if label != "" {
		b.label.Store(&label)
	}
	if b.line == nil || (b.container == nil && time.Since(b.startedAt) < showDelay) {
		return
	}

	if b.container == nil {
		b.createBar()
	}
	b.bar.SetCurrent(int64(done))
}

func (b *Bar) createBar() {
	b.container = mpb.New(mpb.WithConsoleWriter(&frameWriter{line: b.line}), mpb.WithWidth(40))
	name := decor.Any(func(decor.Statistics) string { return *b.label.Load() + " " })
	if b.total == 0 {
		b.bar = b.container.New(0, mpb.NopStyle(), mpb.PrependDecorators(name, decor.CurrentNoUnit("%d")))
		return
	}
	b.bar = b.container.New(int64(b.total), mpb.BarStyle().Lbound("[").Filler("=").Tip(">").Padding(" ").Rbound("]"), mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(name, decor.CountersNoUnit("%d of %d")),
		mpb.AppendDecorators(decor.NewAverageETA(decor.ET_STYLE_GO, b.startedAt, nil)))
}

// Stop removes the bar. It is safe to call more than once.
func (b *Bar) Stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.container != nil {
		b.bar.Abort(true)
		b.container.Wait()
		b.container = nil
		b.line.Erase()
	}
	b.line = nil
}

// frameWriter is an [mpb.ConsoleWriter] that shows each frame of a single bar in a status line.
type frameWriter struct {
	bytes.Buffer

	line *statusline.Line
}

func (w *frameWriter) IsTerminal() bool { return true }

func (w *frameWriter) GetTermSize() (columns, rows int, err error) { return w.line.Columns(), 1, nil }

func (w *frameWriter) Flush(int) error {
	w.line.Draw(strings.TrimSpace(w.String()))
	w.Reset()
	return nil
}
