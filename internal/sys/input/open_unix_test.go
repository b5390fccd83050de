//go:build linux || darwin

package input

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestOpenWaitsForTheWriterOfAPipeUntilItsContextEnds(t *testing.T) {
	name, signalled := filepath.Join(t.TempDir(), "pipe"), errors.New("signalled")
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte("text"), 0o600) }()
	pipe, err := Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(Reader(t.Context(), pipe))
	if err := errors.Join(err, pipe.Close(), <-written); err != nil || string(text) != "text" {
		t.Errorf("%q, %v", text, err)
	}

	ctx, end := context.WithCancelCause(t.Context())
	end(signalled)
	if _, err := Open(ctx, name); !errors.Is(err, signalled) {
		t.Errorf("without a writer: %v", err)
	}
	if err := os.WriteFile(name, nil, 0o600); err != nil { // ends the abandoned open
		t.Error(err)
	}
}
