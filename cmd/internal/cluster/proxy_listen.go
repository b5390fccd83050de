package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/localcluster"
)

const listenHint = "expected PORT or HOST:PORT, such as 127.0.0.1:3181; the proxy listens on one port per ZooKeeper server, so specify the first of several consecutive ports, or a comma-separated list of addresses"

// listenAddresses parses the value of --listen and returns one proxy address per server. The value lists
// either an address for each server, or a single address from which the ports count upwards.
func listenAddresses(text string, servers int) ([]string, error) {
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
			return nil, &failure.UsageError{Reason: fmt.Sprintf("--listen: %q is not a valid address for server %d", address, i+1), Hint: listenHint}
		}
		addresses[i] = net.JoinHostPort(host, strconv.Itoa(port))
	}
	return addresses, nil
}

// splitAddress parses PORT, HOST:PORT or an IP address. A missing host means loopback, not all interfaces.
func splitAddress(address string) (host string, port int, ok bool) {
	if net.ParseIP(address) != nil {
		return address, 0, true
	}
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		digits = address
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	return cmp.Or(host, "127.0.0.1"), int(n), err == nil
}

// listenFailure converts an error from [proxy.Listen] into a message about --listen.
func listenFailure(err error) error {
	e, ok := errors.AsType[*proxy.ListenError](err)
	switch {
	case !ok:
		return err
	case errors.Is(e, proxy.ErrAddressOfServer):
		return &failure.UsageError{Reason: "--listen: " + e.Address + " is the address of a server", Hint: "choose other ports for the proxy"}
	case tcp.IsAddrInUse(e):
		return &failure.Failure{
			Op:   "--listen",
			Path: e.Address,
			Err:  errtext.New(localcluster.ErrPortInUse, "the port is in use"),
			Hint: "omit --listen to use free ports",
		}
	}
	return &failure.UsageError{Reason: "--listen: " + e.Error(), Hint: listenHint}
}
