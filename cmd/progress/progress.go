// Package progress shows the progress of long work on a terminal.
package progress

import (
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"
	"golang.org/x/term"
)

// showDelay is how long work takes before a bar appears.
const showDelay = 500 * time.Millisecond

// Bar is a line on a terminal. It may be used by several goroutines.
type Bar struct {
	out   io.Writer // nil if it is no terminal
	what  atomic.Pointer[string]
	total int
	began time.Time

	mu    sync.Mutex
	all   *mpb.Progress // nil until the bar appears
	shown *mpb.Bar
}

// Start returns a bar for work with total steps, or with an unknown number if total is 0. It never appears
// if w is no terminal. The caller stops it.
func Start(w io.Writer, what string, total int) *Bar {
	b := &Bar{total: total, began: time.Now()}
	b.what.Store(&what)
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		b.out = f
	}
	return b
}

// Set tells how many steps are done.
func (b *Bar) Set(done int) { b.Show("", done) }

// Show is Set for work with several parts. what is the part, or "" if it is the same.
func (b *Bar) Show(what string, done int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if what != "" {
		b.what.Store(&what)
	}
	if b.out == nil || (b.all == nil && time.Since(b.began) < showDelay) {
		return
	}
	if b.all == nil {
		b.show()
	}
	b.shown.SetCurrent(int64(done))
}

func (b *Bar) show() {
	b.all = mpb.New(mpb.WithOutput(b.out), mpb.WithWidth(40))
	name := decor.Any(func(decor.Statistics) string { return *b.what.Load() + " " })
	if b.total == 0 {
		b.shown = b.all.New(0, mpb.NopStyle(), mpb.PrependDecorators(name, decor.CurrentNoUnit("%d")))
		return
	}
	b.shown = b.all.New(int64(b.total), mpb.BarStyle().Lbound("[").Filler("=").Tip(">").Padding(" ").Rbound("]"), mpb.BarRemoveOnComplete(),
		mpb.PrependDecorators(name, decor.CountersNoUnit("%d of %d")),
		mpb.AppendDecorators(decor.AverageETA(decor.ET_STYLE_GO)))
}

// Stop removes the bar. It may be called twice.
func (b *Bar) Stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.all != nil {
		b.shown.Abort(true)
		b.all.Wait()
		b.all = nil
	}
	b.out = nil
}
