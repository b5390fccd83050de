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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestCancelledReadConsumesNothing(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	defer w.Close()

	cause := errors.New("interrupted")
	ctx, cancel := context.WithTimeoutCause(t.Context(), 20*time.Millisecond, cause)
	defer cancel()
	_, err = ReadLine(ctx, r)
	require.ErrorIs(t, err, cause, "cancelled ReadLine")

	must.Get(w.WriteString("get /app\n"))(t)
	line, err := ReadLine(t.Context(), r)
	assert.Equal(t, "get /app", line, "ReadLine after a cancelled read")
	assert.NoError(t, err, "ReadLine after a cancelled read")
}

func TestReadLineConsumesOnlyOneLine(t *testing.T) {
	r := strings.NewReader("one\r\n\nlast")
	for _, want := range []string{"one", "", "last"} {
		line, err := ReadLine(t.Context(), r)
		assert.Equal(t, want, line, "ReadLine")
		assert.NoError(t, err, "ReadLine")
	}
	_, err := ReadLine(t.Context(), r)
	assert.ErrorIs(t, err, io.EOF, "ReadLine at the end of the input")
}
