// Package tcp evens out what the systems do differently with sockets: it opens ports without taking the clients of
// another server, and classifies errors.
package tcp

import (
	"context"
	"net"
	"os"
	"runtime"
	"syscall"
	"time"
)

// Listen is net.Listen for the networks tcp, tcp4 and tcp6. It fails if another server answers at the address. Linux
// sees to that by itself. macOS and Windows bind 127.0.0.1:P beside 0.0.0.0:P, and the other way round.
func Listen(ctx context.Context, network, address string) (net.Listener, error) {
	if runtime.GOOS != "linux" && answers(ctx, network, address) {
		at, _ := net.ResolveTCPAddr(network, address) // it was dialled
		return nil, &net.OpError{Op: "listen", Net: network, Addr: at, Err: os.NewSyscallError("bind", syscall.EADDRINUSE)}
	}
	return new(net.ListenConfig).Listen(ctx, network, address)
}

// answerTime is more than a connection to this machine takes.
const answerTime = time.Second

// answers reports whether a connection to address, or for a wildcard to the loopback address, succeeds.
func answers(ctx context.Context, network, address string) bool {
	at, err := net.ResolveTCPAddr(network, address)
	if err != nil || at.Port == 0 {
		return false
	}
	if at.IP == nil || at.IP.IsUnspecified() {
		at.IP = net.IPv4(127, 0, 0, 1)
	}
	if !isLocal(at.IP) { // the bind fails, with the true reason
		return false
	}
	c, err := (&net.Dialer{Timeout: answerTime}).DialContext(ctx, "tcp", at.String())
	if err == nil {
		_ = c.Close() // nothing was sent
	}
	return err == nil
}

func isLocal(ip net.IP) bool {
	if ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // then none is known
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && network.IP.Equal(ip) {
			return true
		}
	}
	return false
}
