//go:build unix

package runner_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/runner"
)

// stalledWriter is a slow io.Writer. Its first Write creates a file to tell the command to finish. That Write then
// blocks for two seconds, which is longer than Run waits for a finished command's output pipe to close.
type stalledWriter struct {
	file string
	got  bytes.Buffer
}

func (w *stalledWriter) Write(b []byte) (int, error) {
	if w.got.Len() == 0 {
		if err := os.WriteFile(w.file, nil, 0o600); err != nil {
			return 0, err
		}
		time.Sleep(2 * time.Second)
	}
	return w.got.Write(b)
}

func TestRunDeliversAllOutputEvenIfStdoutWriterIsSlow(t *testing.T) {
	t.Parallel()
	w := &stalledWriter{file: filepath.Join(t.TempDir(), "stalled")}
	argv := []string{"sh", "-c", `echo first; until [ -e "$0" ]; do sleep 0.01; done; echo last`, w.file}
	_, err := runner.Run(t.Context(), runner.Command{Argv: argv, Stdout: w, Stderr: io.Discard}, nil)
	require.NoError(t, err, "Run")
	assert.Equal(t, "first\nlast\n", w.got.String(), "output")
}
