//go:build linux || darwin || windows

package shell

import "github.com/c-bata/go-prompt"

// writer is go-prompt's ConsoleWriter. It discards go-prompt's output, which assumes a single line that fits the
// window, and calls draw instead.
type writer struct {
	prompt.VT100Writer
	term     *terminal
	draw     func()
	nextKey  func() string
	rendered bool // go-prompt has rendered the line since the last Flush
}

// ShowCursor is go-prompt's last call before it flushes a rendered line.
func (w *writer) ShowCursor() { w.rendered = true }

// Flush draws the line if go-prompt has rendered it, and then blocks until the next key.
func (w *writer) Flush() error {
	w.VT100Writer = prompt.VT100Writer{}
	if !w.rendered {
		return nil
	}
	w.rendered = false
	w.draw()
	if w.term.reading.Load() { // go-prompt renders once before it starts to read
		w.term.handOver(w.nextKey())
	}
	return nil
}
