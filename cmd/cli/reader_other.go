//go:build !unix

package cli

import (
	"context"
	"io"
)

// WhileRead cannot detect a closed pipe on this system; the next write does.
func WhileRead(parent context.Context, _ io.Writer) (ctx context.Context, stop func()) {
	return context.WithCancel(parent)
}
