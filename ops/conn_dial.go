package ops

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// maxRedials limits the repeated connects that are pending at the same time.
const maxRedials = 3

// dialTCP connects to server, which has the form HOST:PORT. Its errors omit the address.
func dialTCP(ctx context.Context, server string) (net.Conn, error) {
	host, port, err := splitServer(server)
	if err != nil {
		return nil, err
	}
	if host == "" { // package net connects to the local system
		return dialOnce(ctx, server)
	}

	ips, err := dns.Resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	return raceConnects(ctx, withPort(ips, port), func() time.Duration { return redialInterval })
}

// splitServer splits HOST:PORT. It rejects an SRV address, in which package net would find the host "dns-srv".
func splitServer(server string) (host, port string, err error) {
	if dns.IsSRV(server) {
		return "", "", errors.New("expected the HOST:PORT of one server, got the name of SRV records")
	}
	return net.SplitHostPort(server)
}

func withPort(ips []netip.Addr, port string) []string {
	addrs := make([]string, len(ips))
	for i, ip := range ips {
		addrs[i] = net.JoinHostPort(ip.String(), port)
	}
	return addrs
}

// raceConnects starts staggered TCP connects to addrs, and returns the first connection that is established.
// It fails when the first connect to every address has failed.
//
// While a connect is pending, the addresses are dialled again. A load balancer sends all retransmissions of a
// connect to the same backend, so only a new connect can avoid a dead one. The first connects keep running,
// because the network may just be slow.
func raceConnects(ctx context.Context, addrs []string, interval func() time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	finished := make(chan struct{})
	defer close(finished)
	connected, failed := make(chan net.Conn), make(chan error, len(addrs))
	dial := func(ctx context.Context, addr string) error {
		conn, err := dialOnce(ctx, addr)
		if err == nil {
			select {
			case connected <- conn:
			case <-finished:
				_ = conn.Close() // another connect has won
			}
		}
		return err
	}

	var firstErr error
	for started, failures := 0, 0; failures < len(addrs); started++ {
		addr := addrs[started%len(addrs)]
		wait := interval()
		isRedial := started >= len(addrs)
		go func() {
			if isRedial {
				ctx, cancel := context.WithTimeout(ctx, maxRedials*wait)
				defer cancel()
				_ = dial(ctx, addr) // only the first connect decides that an address has failed
			} else if err := dial(ctx, addr); err != nil {
				failed <- err
			}
		}()

		select {
		case conn := <-connected:
			return conn, nil
		case err := <-failed:
			firstErr, failures = cmp.Or(firstErr, err), failures+1
		case <-time.After(wait):
		}
	}
	return nil, firstErr
}

// dialOnce makes one TCP connect to addr. Its errors omit the address.
func dialOnce(ctx context.Context, addr string) (net.Conn, error) {
	if session.SimulatedDial != nil {
		return session.SimulatedDial(ctx, addr)
	}

	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err == nil {
		return conn, nil
	}

	if errors.Is(err, context.DeadlineExceeded) {
		return nil, errNoAnswer
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	if sys, ok := errors.AsType[syscall.Errno](err); ok {
		err = tcp.NormalizeErrno(sys)
	}
	return nil, err
}
