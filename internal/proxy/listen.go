package proxy

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/tcp"
)

const loopback = "127.0.0.1"

// ErrAddressOfServer means that a listen address is also the address of an upstream server.
var ErrAddressOfServer = errors.New("the proxy cannot listen on the address of a server that it forwards to")

// ListenError is the failure to listen on an address.
type ListenError struct {
	Address string
	Err     error
}

func (e *ListenError) Error() string { return "cannot listen on " + e.Address + ": " + e.Err.Error() }
func (e *ListenError) Unwrap() error { return e.Err }

// Listeners holds the proxy's listeners, one for each upstream server.
type Listeners []net.Listener

// Listen listens on each address. It rejects the address of any of the servers, because the proxy would
// connect to itself.
func Listen(addresses, servers []string) (Listeners, error) {
	var all Listeners
	for _, address := range addresses {
		l, err := tcp.Listen(context.Background(), "tcp", address)
		if err != nil {
			all.Close()
			if op, ok := errors.AsType[*net.OpError](err); ok {
				err = op.Err // OpError's message would repeat the address
			}
			return nil, &ListenError{address, err}
		}

		all = append(all, l)
		if slices.ContainsFunc(servers, func(server string) bool { return reachesListener(server, addressOf(l)) }) {
			all.Close()
			return nil, &ListenError{address, ErrAddressOfServer}
		}
	}
	return all, nil
}

func addressOf(l net.Listener) *net.TCPAddr {
	return l.Addr().(*net.TCPAddr) //nolint:errcheck // all listeners are of TCP
}

// reachesListener reports whether dialing the address server would connect to listener.
func reachesListener(server string, listener *net.TCPAddr) bool {
	if !strings.HasSuffix(server, ":"+strconv.Itoa(listener.Port)) {
		return false
	}

	to, err := net.ResolveTCPAddr("tcp", server)
	if err != nil {
		return false
	}
	if !listener.IP.IsUnspecified() {
		return to.IP.Equal(listener.IP) || to.IP.IsUnspecified()
	}

	own, _ := net.InterfaceAddrs()
	return to.IP.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(to.IP)
	})
}

// Close closes the listeners.
func (ls Listeners) Close() {
	for _, l := range ls {
		_ = l.Close()
	}
}

// Addresses returns the addresses at which local clients can reach the listeners.
func (ls Listeners) Addresses() []string {
	addresses := make([]string, len(ls))
	for i, l := range ls {
		addresses[i] = l.Addr().String()
		if a := addressOf(l); a.IP.IsUnspecified() {
			addresses[i] = net.JoinHostPort(loopback, strconv.Itoa(a.Port))
		}
	}
	return addresses
}

// AreLoopbackOnly reports whether only this machine can connect.
func (ls Listeners) AreLoopbackOnly() bool {
	return !slices.ContainsFunc(ls, func(l net.Listener) bool { return !addressOf(l).IP.IsLoopback() })
}
