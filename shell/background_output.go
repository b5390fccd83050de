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
		w.holds--
		if w.holds == 0 {
			_ = w.flushLocked() // the next Write reports the error
		}
	}
}

// Write prints b, or buffers it while the terminal is in use. It blocks if the buffer is full.
func (o *backgroundOutput) Write(b []byte) (int, error) {
	o.mu.Lock()
	o.pending = append(o.pending, b...)
	limit := maxPendingBytes
	switch {
	case o.holds > 0:
		limit = maxHeldBytes
	case o.interruptEditor != nil:
		o.interruptEditor()
	case o.busy == nil || !o.busy():
		defer o.mu.Unlock()
		return len(b), o.flushLocked()
	}

	full, taken := len(o.pending) > limit, o.flushed
	o.mu.Unlock()
	if full {
		<-taken
	}
	return len(b), nil
}

// flushLocked writes the complete lines in the buffer and wakes blocked writers. The caller holds mu.
func (o *backgroundOutput) flushLocked() error {
	close(o.flushed)
	o.flushed = make(chan struct{})
	n := bytes.LastIndexByte(o.pending, '\n') + 1
	if n == 0 {
		return nil
	}
	_, err := o.out.Write(o.pending[:n])
	o.pending = append([]byte(nil), o.pending[n:]...)
	return err
}

// setInterrupt registers the function that interrupts the line editor, and flushes the buffered output. Pass
// nil when no line is being edited.
func (o *backgroundOutput) setInterrupt(typing func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.interruptEditor = typing
	_ = o.flushLocked() // the next Write reports the error
}
