package localcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// onPortWait adapts a callback to an io.Writer for the server's log. The callback runs when the server logs that it is
// waiting for a busy port.
type onPortWait func()

func (w onPortWait) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("to be released")) {
		w()
	}
	return len(line), nil
}

// serveOnce starts a standalone server on port, and stops it as soon as it has started.
func serveOnce(ctx context.Context, t *testing.T, port int, log onPortWait) error {
	t.Helper()
	dir := t.TempDir()
	config := filepath.Join(dir, "zoo.cfg")
	text := fmt.Appendf(nil, "admin.enableServer=false\ndataDir=%s\nclientPort=%d\n", filepath.ToSlash(dir), port)
	require.NoError(t, os.WriteFile(config, text, 0o600))

	ctx, stop := context.WithCancel(ctx)
	defer stop()
	return Serve(ctx, ServeOptions{Config: config, Log: log, Started: func(Served) { stop() }})
}

// A server waits for a busy port only if the same process recently used that port. This test is not parallel, because a
// child process of another test could inherit its sockets.
func TestRestartedServerWaitsForItsPortToBecomeFree(t *testing.T) {
	port := must.Get(testport.Reserve())(t)
	occupy := func() (release func()) {
		l := must.Get(testport.ListenShared(t.Context(), address("127.0.0.1", port)))(t)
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
	require.NoError(t, serveOnce(t.Context(), t, port, mustNotWait))

	// Occupy the port to simulate a child process that has inherited the stopped server's socket and keeps it open.
	release = occupy()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	assert.NoError(t, serveOnce(ctx, t, port, onPortWait(cancel)), "cancel while waiting for the port")
	assert.Error(t, ctx.Err(), "the server must wait for the port, which cancels the context")
	assert.NoError(t, serveOnce(t.Context(), t, port, release), "restart while the old socket is still open")
}
