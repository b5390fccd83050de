package shell

import (
	"bytes"
	"io"
	"sync"
)

// maxPendingBytes is the number of bytes of background output that may be buffered before writers block.
const maxPendingBytes = 64 << 10

// maxHeldBytes replaces maxPendingBytes while a full-screen command runs, which may be for hours.
const maxHeldBytes = 16 << 20

// backgroundOutput prints the output of background commands in whole lines. If the user is editing a line,
// the output appears above it and the editor redraws the line.
type backgroundOutput struct {
	out  io.Writer
	busy func() bool // reports whether a foreground command is using the terminal; may be nil

	mu              sync.Mutex
	pending         []byte
	holds           int           // number of active HoldBeside calls
	interruptEditor func()        // makes the editor erase its line and flush via setInterrupt; nil when not editing
	flushed         chan struct{} // closed at the next flush
}

// Beside returns the writer for background output, which is printed without disturbing the line being edited.
// It is safe for concurrent use until the shell exits.
func (s *Shell) Beside() io.Writer {
	s.backgroundOnce.Do(func() { s.background = &backgroundOutput{out: s.Out, flushed: make(chan struct{})} })
	return s.background
}

// HoldBeside buffers the output of [Shell.Beside] until release is called.
func (s *Shell) HoldBeside() (release func()) {
	s.Beside()
	w := s.background
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holds++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.holds--; w.holds == 0 {
			_ = w.flushLocked() // the next Write reports the error
		}
	}
}

// Write prints b, or buffers it while the terminal is in use. It blocks if the buffer is full.
func (w *backgroundOutput) Write(b []byte) (int, error) {
	w.mu.Lock()
	w.pending = append(w.pending, b...)
	limit := maxPendingBytes
	switch {
	case w.holds > 0:
		limit = maxHeldBytes
	case w.interruptEditor != nil:
		w.interruptEditor()
	case w.busy == nil || !w.busy():
		defer w.mu.Unlock()
		return len(b), w.flushLocked()
	}
	full, taken := len(w.pending) > limit, w.flushed
	w.mu.Unlock()
	if full {
		<-taken
	}
	return len(b), nil
}

// flushLocked writes the complete lines in the buffer and wakes blocked writers. The caller holds mu.
func (w *backgroundOutput) flushLocked() error {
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

// setInterrupt registers the function that interrupts the line editor, and flushes the buffered output. Pass
// nil when no line is being edited.
func (w *backgroundOutput) setInterrupt(typing func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.interruptEditor = typing
	_ = w.flushLocked() // the next Write reports the error
}
