package proxy

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/neterr"
	"github.com/zooctl/zooctl/localcluster"
)

const (
	loopback   = "127.0.0.1"
	listenHint = "want PORT or HOST:PORT, such as 127.0.0.1:2182; further servers get the next ports, or give an address for each, with commas"
)

// ListenAddresses returns an address for each server, from the value of --listen.
func ListenAddresses(text string, servers int) ([]string, error) {
	given := strings.Split(cmp.Or(text, "0"), ",")
	if len(given) != 1 && len(given) != servers {
		return nil, &failure.UsageError{Reason: fmt.Sprintf("--listen has %d addresses for %d servers", len(given), servers), Hint: listenHint}
	}
	addresses := make([]string, servers)
	for i := range addresses {
		address := given[i%len(given)]
		host, port, ok := splitAddress(address)
		if len(given) == 1 && port != 0 {
			port += i
		}
		if !ok || port > math.MaxUint16 {
			return nil, &failure.UsageError{Reason: fmt.Sprintf("--listen: %q is no address for server %d", address, i+1), Hint: listenHint}
		}
		addresses[i] = net.JoinHostPort(host, strconv.Itoa(port))
	}
	return addresses, nil
}

// splitAddress reads PORT, HOST:PORT, or an IP address. Without a host it means loopback, not every address.
func splitAddress(address string) (host string, port int, ok bool) {
	if net.ParseIP(address) != nil {
		return address, 0, true
	}
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		digits = address
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	return cmp.Or(host, loopback), int(n), err == nil
}

// Listeners has a listener for each server.
type Listeners []net.Listener

// Listen opens the addresses. It refuses that of a server, since the proxy would connect to itself.
func Listen(addresses, servers []string) (Listeners, error) {
	var all Listeners
	for _, address := range addresses {
		l, err := net.Listen("tcp", address)
		if err != nil {
			all.Close()
			return nil, listenError(address, err)
		}
		all = append(all, l)
		if slices.ContainsFunc(servers, func(server string) bool { return leadsTo(server, addressOf(l)) }) {
			all.Close()
			return nil, &failure.UsageError{Reason: "--listen: " + address + " is the address of a server", Hint: "give the proxy other ports"}
		}
	}
	return all, nil
}

func listenError(address string, err error) error {
	if neterr.IsAddrInUse(err) {
		return &failure.Failure{
			Op: "--listen", Path: address, Err: errtext.New(localcluster.ErrPortInUse, "the port is in use"),
			Hint: "without --listen, free ports are found",
		}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return &failure.UsageError{Reason: "--listen: cannot listen on " + address + ": " + err.Error(), Hint: listenHint}
}

func addressOf(l net.Listener) *net.TCPAddr {
	return l.Addr().(*net.TCPAddr) //nolint:errcheck // all listeners are of TCP
}

// leadsTo reports whether a connection to server would reach a listener.
func leadsTo(server string, listener *net.TCPAddr) bool {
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
func (all Listeners) Close() {
	for _, l := range all {
		_ = l.Close()
	}
}

// Addresses returns where clients on this machine connect.
func (all Listeners) Addresses() []string {
	addresses := make([]string, len(all))
	for i, l := range all {
		addresses[i] = l.Addr().String()
		if a := addressOf(l); a.IP.IsUnspecified() {
			addresses[i] = net.JoinHostPort(loopback, strconv.Itoa(a.Port))
		}
	}
	return addresses
}

// AreLocal reports whether only this machine can connect.
func (all Listeners) AreLocal() bool {
	return !slices.ContainsFunc(all, func(l net.Listener) bool { return !addressOf(l).IP.IsLoopback() })
}
