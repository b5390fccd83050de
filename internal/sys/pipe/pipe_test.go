package pipe

import (
	"context"
	"errors"
	"os"
	"runtime"
	"testing"
)

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(); w.Close() })
	return r, w
}

func TestReaderThatHasGoneIsNoticedWithoutAWrite(t *testing.T) {
	r, w := newPipe(t)
	if ReaderIsGone(w) {
		t.Error("gone while it is open")
	}
	r.Close()
	if !ReaderIsGone(w) {
		t.Error("not gone after it was closed")
	}
	if _, err := w.WriteString("x"); !IsBroken(err) {
		t.Errorf("a write fails with %v, which is not taken for a broken pipe", err)
	}
}

func TestAwaitDrainedWaitsForUnreadBytes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not tell a writer what is unread")
	}
	r, w := newPipe(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	w.WriteString("x")
	if err := AwaitDrained(ended, w); !errors.Is(err, context.Canceled) {
		t.Errorf("with an unread byte: %v", err)
	}
	r.Read(make([]byte, 1))
	if err := AwaitDrained(ended, w); err != nil {
		t.Errorf("after the read: %v", err)
	}
}
