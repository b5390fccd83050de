//go:build !unix

package socket

import (
	"io"
	"net"
)

// TryWriter returns nil, since this platform cannot write without blocking.
func TryWriter(net.Conn) func([]byte) (int, error) { return nil }

// Reader returns nc.
func Reader(nc net.Conn) io.Reader { return nc }
