package localcluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"time"
)

// defaultClientPort is the client port of a cluster's first server, provided that enough consecutive ports
// are free.
const defaultClientPort = 2181

// The port range for clusters. It lies below the ephemeral port range (from 32768 on Linux, 49152 on macOS),
// so that no outgoing connection takes the port of a stopped server.
const (
	lowPort  = 20000
	highPort = 32000
)

// portBlockSize is the number of ports that the largest cluster needs: a client, TLS, quorum and election port
// for each server, plus one port that reserves the block.
const portBlockSize = 4*maxServers + 1

// maxBlockAttempts limits the search for a free block.
const maxBlockAttempts = 200

// portBlock is a port range that other clusters avoid while reservation is open. It protects servers that
// bind their own ports: they bind some time after the ports were found free, and Apache ZooKeeper binds the
// quorum port only while it is the leader.
type portBlock struct {
	reservation net.Listener // bound to the first port; never accepts connections
	nextPort    int
}

// reserveBlock reserves a free block that contains none of the ports in avoid.
func reserveBlock(avoid ...int) (*portBlock, error) {
	last := errors.New("the ports are reserved for stopped clusters")
	for range maxBlockAttempts {
		first := lowPort + rand.IntN((highPort-lowPort)/portBlockSize)*portBlockSize
		if portsOverlap(portRange(first, portBlockSize), avoid) {
			continue
		}

		reservation, err := listenAt(loopback, first)
		if err == nil {
			return &portBlock{reservation, first + 1}, nil
		}
		last = errors.Unwrap(err)
	}
	return nil, fmt.Errorf("%w: no block of free ports between 127.0.0.1:%d and %d: %w", ErrPortInUse, lowPort, highPort, last)
}

func portsOverlap(a, b []int) bool {
	return slices.ContainsFunc(a, func(port int) bool { return slices.Contains(b, port) })
}

// listen binds n sockets to the next ports of the block, and skips ports that other programs use.
func (b *portBlock) listen(host string, n int) ([]net.Listener, error) {
	var all []net.Listener
	var last error
	for end := portOf(b.reservation) + portBlockSize; len(all) < n && b.nextPort < end; b.nextPort++ {
		l, err := listenAt(host, b.nextPort)
		if err != nil {
			last = err
			continue
		}
		all = append(all, l)
	}

	if len(all) < n {
		closeAll(all)
		return nil, fmt.Errorf("%w: not enough free ports starting at %s: %w", ErrPortInUse, address(host, portOf(b.reservation)), errors.Unwrap(last))
	}
	return all, nil
}

// listenAll binds a socket for each port.
func listenAll(host string, ports []int) ([]net.Listener, error) {
	var all []net.Listener
	for _, p := range ports {
		l, err := listenAt(host, p)
		if err != nil {
			closeAll(all)
			return nil, fmt.Errorf("%w: %s: %w", ErrPortInUse, address(host, p), errors.Unwrap(err))
		}
		all = append(all, l)
	}
	return all, nil
}

func portRange(first, n int) []int {
	ports := make([]int, n)
	for i := range ports {
		ports[i] = first + i
	}
	return ports
}

// rebind binds the previous ports of servers. The kernel may need a moment to release the ports of a killed
// process.
func rebind(host string, ports []int) ([]net.Listener, error) {
	for end := time.Now().Add(2 * time.Second); ; time.Sleep(minPollDelay) {
		all, err := listenAll(host, ports)
		if err == nil || time.Now().After(end) {
			return all, err
		}
	}
}

// rebindAddress is rebind for one HOST:PORT.
func rebindAddress(addr string) (net.Listener, error) {
	a, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return nil, err
	}
	all, err := rebind(a.IP.String(), []int{a.Port})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

func portsOf(ls []net.Listener) []int {
	ports := make([]int, len(ls))
	for i, l := range ls {
		ports[i] = portOf(l)
	}
	return ports
}

func closeAll(ls []net.Listener) {
	for _, l := range ls {
		_ = l.Close() // the listener may already be closed
	}
}

// listenerFile returns the socket of l as a file for a child process.
func listenerFile(l net.Listener) (*os.File, error) {
	t, ok := l.(*net.TCPListener)
	if !ok {
		return nil, fmt.Errorf("not a TCP socket: %v", l.Addr())
	}
	return t.File()
}
