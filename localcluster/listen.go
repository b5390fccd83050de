package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/internal/sys/tcp"
)

// loopback is the address of all ports, except for the client ports of a cluster with [Spec.Listen].
const loopback = "127.0.0.1"

// containerBridges lists the network interfaces through which containers reach this machine. They are
// preferred because their addresses stay the same when a laptop moves to another network.
var containerBridges = []string{"docker0", "podman0", "cni-podman0"}

// parseListen validates a [Spec.Listen] value and normalizes it for the state file. The default loopback
// address becomes "".
func parseListen(text string) (string, error) {
	if text == "" || text == loopback || text == "localhost" {
		return "", nil
	}
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.Zone() != "" || ip.IsMulticast() {
		return "", fmt.Errorf("%w: listen address %q: expected an IP address of this machine without a port, or 0.0.0.0 for all", ErrBadSpec, text)
	}
	return ip.Unmap().String(), nil
}

// checkListen returns an error if this machine cannot listen on s.Listen.
func (s *clusterState) checkListen() error {
	if s.Listen == "" {
		return nil
	}
	l, err := listenAt(s.Listen, 0)
	if err != nil {
		return fmt.Errorf("%w: listen address %s: %w", ErrNotHere, s.Listen, errors.Unwrap(err))
	}
	return l.Close()
}

// bindHost returns the host to which the client ports are bound.
func (s *clusterState) bindHost() string { return cmp.Or(s.Listen, loopback) }

// bindsAllAddresses reports whether the client ports are bound to all addresses.
func (s *clusterState) bindsAllAddresses() bool { return net.ParseIP(s.Listen).IsUnspecified() }

// localHost returns the host at which the supervisor reaches the client ports.
func (s *clusterState) localHost() string {
	if s.bindsAllAddresses() {
		return loopback
	}
	return s.bindHost()
}

// announcedHost returns the host to use in connection strings. If the cluster listens on all addresses, it
// prefers an address that works both on this machine and in its containers.
func (s *clusterState) announcedHost() string {
	if s.bindsAllAddresses() {
		return s.reachableHosts()[0]
	}
	return s.bindHost()
}

// reachableHosts returns the addresses at which clients can currently reach the cluster. The best address for
// containers comes first.
func (s *clusterState) reachableHosts() []string {
	if !s.bindsAllAddresses() {
		return []string{s.bindHost()}
	}

	var first, others []string
	interfaces, _ := net.Interfaces() // on error, only the loopback address is returned
	for _, in := range interfaces {
		if slices.Contains(containerBridges, in.Name) {
			first = append(first, addressesOf(in)...)
		} else {
			others = append(others, addressesOf(in)...)
		}
	}
	return slices.Concat(first, others, []string{loopback})
}

// addressesOf returns the IPv4 addresses of an interface that other machines can use.
func addressesOf(in net.Interface) (hosts []string) {
	if in.Flags&net.FlagUp == 0 {
		return nil
	}
	addrs, _ := in.Addrs() // the interface may have disappeared
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			hosts = append(hosts, n.IP.String())
		}
	}
	return hosts
}

// hasClientAddress reports whether host:port is a client port of the cluster.
func (s *clusterState) hasClientAddress(addr string) bool {
	host, digits, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	if host == "localhost" {
		host = loopback
	}
	port, err := strconv.Atoi(digits)
	return err == nil && slices.Contains(slices.Concat(s.Ports, s.SecurePorts), port) && slices.Contains(s.reachableHosts(), host)
}

// listenAt listens on host and port. If port is 0, the system chooses a free port.
func listenAt(host string, port int) (net.Listener, error) {
	network := "tcp"
	if net.ParseIP(host).To4() != nil {
		network = "tcp4" // with "tcp", 0.0.0.0 would also listen on IPv6
	}
	return tcp.Listen(context.Background(), network, address(host, port))
}

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
