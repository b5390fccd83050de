//go:build !linux

package work

import (
	"context"
	"io"
)

// arrived returns at once: this system cannot tell whether a pipe was read.
func arrived(context.Context, io.Writer) error { return nil }
