package testport

import (
	"context"
	"io"

	"golang.org/x/sys/windows"
)

type boundSocket windows.Handle

func (s boundSocket) Close() error { return windows.Closesocket(windows.Handle(s)) }

// holdShared binds the port without listening, because Wine does not let two sockets listen on one port.
func holdShared(_ context.Context, port int) (io.Closer, error) {
	socket, err := windows.WSASocket(windows.AF_INET, windows.SOCK_STREAM, 0, nil, 0, windows.WSA_FLAG_NO_HANDLE_INHERIT)
	if err != nil {
		return nil, err
	}

	if err = windows.SetsockoptInt(socket, windows.SOL_SOCKET, windows.SO_REUSEADDR, 1); err == nil {
		err = windows.Bind(socket, &windows.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
	}
	if err != nil {
		_ = windows.Closesocket(socket)
		return nil, err
	}
	return boundSocket(socket), nil
}
