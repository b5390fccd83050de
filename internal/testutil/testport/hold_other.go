//go:build !windows

package testport

import (
	"context"
	"fmt"
	"io"
)

func holdShared(ctx context.Context, port int) (io.Closer, error) {
	return ListenShared(ctx, fmt.Sprint("127.0.0.1:", port))
}
