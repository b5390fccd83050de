package localcluster

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"

	"github.com/zooctl/zooctl/internal/sys/dirfiles"
)

// Serves reports whether all of addrs are client addresses of one running cluster of this user, which may be a
// [Temporary] one. If any of them is a TLS port, certDir is the cluster's [Status.TLSDir].
//
// Unlike [WithServer], Serves is strict enough to decide whether a connection needs protection. A stopped cluster
// does not count, because a tunnel may have taken its port. Neither does a host name, because even localhost can
// lead to another program on [::1]. Serves does not contact the servers.
func Serves(ctx context.Context, addrs []string) (running bool, certDir string) {
	// Rule out remote servers first, because the search lists the temporary directory, which may be huge.
	var ports []int
	for _, addr := range addrs {
		parsed, err := netip.ParseAddrPort(addr)
		if err != nil || !isOwnAddress(parsed.Addr()) {
			return false, ""
		}
		ports = append(ports, int(parsed.Port()))
	}

	for dir := range trustedDirs {
		s, err := readState(dir)
		if err != nil || !s.hasAllClientAddresses(addrs) || !hasSupervisor(ctx, dir) {
			continue
		}

		isSecure := func(port int) bool { return slices.Contains(s.SecurePorts, port) }
		if slices.ContainsFunc(ports, isSecure) {
			return true, tlsDir(dir)
		}
		return true, ""
	}
	return false, ""
}

// isOwnAddress reports whether ip belongs to this machine.
func isOwnAddress(ip netip.Addr) bool {
	if ip.IsLoopback() {
		return true
	}

	addrs, _ := net.InterfaceAddrs() // on error, only loopback addresses count
	return slices.ContainsFunc(addrs, func(addr net.Addr) bool {
		network, ok := addr.(*net.IPNet)
		return ok && network.IP.Equal(ip.AsSlice())
	})
}

// trustedDirs yields the directories that may hold a named or temporary cluster, without those that another user
// could control. It ignores errors, because an account without a home directory can have temporary clusters.
func trustedDirs(yield func(dir string) bool) {
	names, _ := clusterNames()
	for _, name := range names {
		dir, err := clusterDir(name)
		if err == nil && !yield(dir) {
			return
		}
	}

	temporary, _ := dirfiles.Match(os.TempDir(), tempPrefix+"*")
	for _, dir := range temporary {
		if checkOwner(dir) == nil && !yield(dir) {
			return
		}
	}
}

func (s *clusterState) hasAllClientAddresses(addrs []string) bool {
	isForeign := func(addr string) bool { return !s.hasClientAddress(addr) }
	return len(addrs) > 0 && !slices.ContainsFunc(addrs, isForeign)
}

// hasSupervisor reports whether the supervisor of the cluster in dir is running.
func hasSupervisor(ctx context.Context, dir string) bool {
	supervisor, err := dialControl(ctx, dir)
	if err != nil {
		return false
	}
	_ = supervisor.Close() // nothing was sent
	return true
}
