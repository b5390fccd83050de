//go:build linux || darwin

package input

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"
)

func TestCancelledReadConsumesNothing(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	cause := errors.New("interrupted")
	ctx, cancel := context.WithTimeoutCause(t.Context(), 20*time.Millisecond, cause)
	defer cancel()
	if _, err := ReadLine(ctx, r); !errors.Is(err, cause) {
		t.Fatalf("the cancelled read returns %v", err)
	}
	if _, err := w.WriteString("get /app\n"); err != nil {
		t.Fatal(err)
	}
	if line, err := ReadLine(t.Context(), r); line != "get /app" || err != nil {
		t.Errorf("the next read returns %q, %v", line, err)
	}
}

func TestLineLeavesTheNextLines(t *testing.T) {
	r := strings.NewReader("one\r\n\nlast")
	for _, want := range []string{"one", "", "last"} {
		if line, err := ReadLine(t.Context(), r); line != want || err != nil {
			t.Errorf("got %q, %v, want %q", line, err, want)
		}
	}
	if _, err := ReadLine(t.Context(), r); !errors.Is(err, io.EOF) {
		t.Errorf("at the end: %v", err)
	}
}
