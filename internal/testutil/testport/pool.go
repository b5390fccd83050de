package testport

import (
	"fmt"
	"net"
	"os"
	"sync"
	"testing"
)

// Each test binary reserves whole blocks of ports. Listening on a block's first port reserves the block.
const (
	firstPort, lastPort = 10_000, 20_000
	blockSize           = 125
)

var ports portPool

// portPool lends each port to one test at a time.
type portPool struct {
	mu     sync.Mutex
	blocks []net.Listener // listeners that reserve the blocks; they stay open until the program exits
	free   []int          // least recently used first
}

func (p *portPool) reserve() (port int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.free) == 0 {
		if err := p.addBlock(); err != nil {
			return 0, err
		}
	}
	port, p.free = p.free[0], p.free[1:]
	return port, nil
}

// listen reserves a port and listens on it. Ports that turn out to be in use are dropped from the pool.
func (p *portPool) listen() (l net.Listener, port int, err error) {
	for {
		if port, err = p.reserve(); err != nil {
			return nil, 0, err
		}
		if l, err = listen(port); err == nil {
			return l, port, nil
		}
	}
}

func (p *portPool) addBlock() (err error) {
	const blocks = (lastPort - firstPort) / blockSize
	for i := range blocks {
		first := firstPort + (os.Getpid()+i)%blocks*blockSize
		var l net.Listener
		if l, err = listen(first); err != nil {
			continue
		}
		p.blocks = append(p.blocks, l)
		for port := first + 1; port < first+blockSize; port++ {
			p.free = append(p.free, port)
		}
		return nil
	}
	return err
}

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free = append(p.free, port)
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// Listen returns a loopback listener whose port no other test uses until this test finishes. The port is
// below the ephemeral range, so no outgoing connection can take it.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	l, port, err := ports.listen()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ports.release(port) })
	return l
}

// Reserve returns a port for another process to listen on. It is reserved until this program ends.
func Reserve() (int, error) {
	l, port, err := ports.listen()
	if err != nil {
		return 0, err
	}
	return port, l.Close()
}
