//go:build !linux || race

package relay

import (
	"io"
	"net"
)

func streamOf(conn net.Conn) io.ReadWriter { return conn }
