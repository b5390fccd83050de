package localcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// onPortWait is a server log that calls the function when the server starts to wait for a port.
type onPortWait func()

func (f onPortWait) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("to be released")) {
		f()
	}
	return len(line), nil
}

// serveOnce starts a standalone server on port, and stops it as soon as it has started.
func serveOnce(ctx context.Context, t *testing.T, port int, log onPortWait) error {
	t.Helper()
	dir := t.TempDir()
	config := filepath.Join(dir, "zoo.cfg")
	text := fmt.Appendf(nil, "admin.enableServer=false\ndataDir=%s\nclientPort=%d\n", filepath.ToSlash(dir), port)
	if err := os.WriteFile(config, text, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	return Serve(ctx, ServeOptions{Config: config, Log: log, Started: func(Served) { stop() }})
}

// This test is not parallel, because a child process of another test could inherit its sockets.
func TestServeWaitsOnlyForPortThatItHasJustClosed(t *testing.T) {
	port, err := testport.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	occupy := func() (release func()) {
		l, err := testport.ListenShared(t.Context(), address("127.0.0.1", port))
		if err != nil {
			t.Fatal(err)
		}
		release = func() { _ = l.Close() }
		t.Cleanup(release)
		return release
	}
	mustNotWait := func() { t.Error("the server waited for a port that it never had") }

	release := occupy()
	if err := serveOnce(t.Context(), t, port, mustNotWait); !errors.Is(err, ErrPortInUse) {
		t.Fatalf("start on another program's port: got %v, want %v", err, ErrPortInUse)
	}
	release()
	if err := serveOnce(t.Context(), t, port, mustNotWait); err != nil {
		t.Fatal(err)
	}

	// This listener stands in for a child process that has inherited the stopped server's socket.
	release = occupy()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := serveOnce(ctx, t, port, onPortWait(cancel)); err != nil || ctx.Err() == nil {
		t.Errorf("cancel during the wait: got %v, want nil; the server waited: %v", err, ctx.Err() != nil)
	}
	if err := serveOnce(t.Context(), t, port, release); err != nil {
		t.Errorf("restart while the old socket is still open: %v", err)
	}
}
