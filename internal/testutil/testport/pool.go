package testport

import (
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"sync"
	"testing"
	"time"
)

// Each test binary reserves whole blocks of ports. Listening on a block's first port reserves the block.
const (
	firstPort, lastPort = 10_000, 20_000
	blockSize           = 125
	// quarantine is how long a released port stays unused. A client of a finished test, such as the watchdog of a
	// killed zooctl, can keep reconnecting until its session times out.
	quarantine = time.Minute
	// maxBlocks keeps the quarantine of one test binary from using up the ports of the others.
	maxBlocks = 24
)

var ports portPool

var inOwnModule = sync.OnceValue(func() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && info.Main.Path == "github.com/zooctl/zooctl"
})

// portPool lends each port to one test at a time.
type portPool struct {
	mu       sync.Mutex
	blocks   []net.Listener // listeners that reserve the blocks; they stay open until the program exits
	unused   []int
	released []releasedPort // least recently used first
}

type releasedPort struct {
	port int
	at   time.Time
}

func (p *portPool) reserve() (port int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	canReuse := len(p.released) > 0 && (time.Since(p.released[0].at) >= quarantine || len(p.blocks) >= maxBlocks)
	if len(p.unused) == 0 && !canReuse {
		err = p.addBlock()
	}

	switch {
	case len(p.unused) > 0:
		port, p.unused = p.unused[0], p.unused[1:]
	case len(p.released) > 0:
		port, p.released = p.released[0].port, p.released[1:]
	default:
		return 0, err
	}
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
			p.unused = append(p.unused, port)
		}
		return nil
	}
	return err
}

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.released = append(p.released, releasedPort{port, time.Now()})
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}

// Listen returns a loopback listener whose port no other test uses until this test finishes. The port is
// below the ephemeral range, so no outgoing connection can take it.
//
// Other modules reach Listen through clustertest. They get an ephemeral port, because their tests may need fixed
// ports in the pool's range.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	if !inOwnModule() {
		l, err := listen(0)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}

	l, port, err := ports.listen()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ports.release(port) })
	return l
}

// ListenUntilExit is like [Listen], but reserves the port until this program exits.
func ListenUntilExit() (net.Listener, error) {
	if !inOwnModule() {
		return listen(0)
	}
	l, _, err := ports.listen()
	return l, err
}

// Reserve returns a port for another process to listen on. It is reserved until this program ends.
func Reserve() (int, error) {
	l, port, err := ports.listen()
	if err != nil {
		return 0, err
	}
	return port, l.Close()
}
