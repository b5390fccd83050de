// Package input reads stdin so that a context can end the wait. On Linux and macOS a read that is cancelled
// consumes nothing, so the next reader of a terminal gets every key.
package input

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
)

// Reader returns a reader of r whose Read fails with the cause of ctx once that has ended.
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
	return r.from.Read(b) // text in memory, or a reader with its own context
}

// maxLine is more than any terminal passes on as one line.
const maxLine = 4 << 20

// Line reads a line and nothing after it, and returns it without its end. The error is io.EOF only if the
// input has ended before the line began.
func Line(ctx context.Context, r io.Reader) (string, error) {
	r = Reader(ctx, r)
	var line []byte
	for b := make([]byte, 1); len(line) <= maxLine; line = append(line, b[0]) {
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
