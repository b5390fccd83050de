package shell

import (
	"bytes"
	"io"
	"sync"
)

// maxPending limits the output that waits to be shown above the typed line, in bytes. A command that writes
// more has to wait.
const maxPending = 64 << 10

// backgroundOutput shows the output of background commands in whole lines: at once, or above the typed line, which the
// editor then draws again.
type backgroundOutput struct {
	out  io.Writer
	busy func() bool // a command uses the terminal

	mu              sync.Mutex
	pending         []byte
	interruptEditor func()        // interrupts the editor, which then calls edit; nil while no line is typed
	flushed         chan struct{} // closed at the next flush
}

// Beside returns the writer for the output of background commands. Several goroutines may use it until the
// shell ends.
func (s *Shell) Beside() io.Writer {
	s.once.Do(func() { s.beside = &backgroundOutput{out: s.Out, flushed: make(chan struct{})} })
	return s.beside
}

// Write shows b, or keeps it until the editor asks for it.
func (w *backgroundOutput) Write(b []byte) (int, error) {
	w.mu.Lock()
	w.pending = append(w.pending, b...)
	switch {
	case w.interruptEditor != nil:
		w.interruptEditor()
	case w.busy == nil || !w.busy():
		defer w.mu.Unlock()
		return len(b), w.show()
	}
	full, taken := len(w.pending) > maxPending, w.flushed
	w.mu.Unlock()
	if full {
		<-taken
	}
	return len(b), nil
}

// show writes the complete lines.
func (w *backgroundOutput) show() error {
	close(w.flushed)
	w.flushed = make(chan struct{})
	n := bytes.LastIndexByte(w.pending, '\n') + 1
	if n == 0 {
		return nil
	}
	_, err := w.out.Write(w.pending[:n])
	w.pending = append([]byte(nil), w.pending[n:]...)
	return err
}

// setInterrupt sets the function that interrupts the editor, or nil if no line is being typed, and shows the pending
// output.
func (w *backgroundOutput) setInterrupt(typing func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.interruptEditor = typing
	_ = w.show() // the next Write reports the error
}
