// Package input provides reads from stdin and terminals that a context can cancel. On Linux and macOS a
// cancelled read consumes nothing, so the terminal's next reader loses no keystrokes.
package input

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
)

// Reader wraps r so that Read fails with the cause of ctx once ctx is cancelled.
func Reader(ctx context.Context, r io.Reader) io.Reader { return reader{ctx, r} }

type reader struct {
	ctx  context.Context
	from io.Reader
}

func (r reader) Read(b []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	if f, ok := r.from.(*os.File); ok {
		return readFile(r.ctx, f, b)
	}
	return r.from.Read(b) // other readers are assumed not to block, or to handle cancellation themselves
}

// maxLineLen is the length in bytes of the longest line accepted. It is far above any terminal's limit.
const maxLineLen = 4 << 20

// ReadLine reads one line without reading ahead, and strips the line ending. It returns io.EOF only if no bytes
// were read.
func ReadLine(ctx context.Context, r io.Reader) (string, error) {
	r = Reader(ctx, r)
	var line []byte
	for b := make([]byte, 1); len(line) <= maxLineLen; line = append(line, b[0]) {
		_, err := io.ReadFull(r, b)
		switch {
		case err == nil && b[0] == '\n', errors.Is(err, io.EOF) && len(line) > 0:
			return strings.TrimSuffix(string(line), "\r"), nil
		case err != nil:
			return "", err
		}
	}
	return "", errors.New("the line is too long")
}
