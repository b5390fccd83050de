//go:build !linux

package work

import (
	"context"
	"io"
)

// awaitPipeDrained returns at once: this system cannot tell whether a pipe was read.
func awaitPipeDrained(context.Context, io.Writer) error { return nil }
