package wiretest

import (
	"net"
	"sync"
	"testing"
	"time"
)

// Distant returns an address at which the server at addr seems far away: it accepts connections at
// once, and what either side sends arrives after delay. It ends with the test.
func Distant(t testing.TB, addr string, delay time.Duration) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &distance{delay: delay, conns: make(map[net.Conn]bool)}
	d.wg.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", addr)
			if err != nil {
				_ = client.Close()
				continue
			}
			d.wg.Go(func() { d.carry(server, client) })
			d.wg.Go(func() { d.carry(client, server) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		d.close()
		d.wg.Wait()
	})
	return l.Addr().String()
}

type distance struct {
	delay time.Duration
	wg    sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]bool // open; nil after the end
}

// parcel is what was read at once. Without bytes it is the end.
type parcel struct {
	bytes []byte
	due   time.Time
}

// carry forwards the data and the end of one direction.
func (d *distance) carry(to, from net.Conn) {
	if !d.add(from) {
		_ = to.Close()
		return
	}
	way := make(chan parcel, 1<<10)
	d.wg.Go(func() {
		for p := range way {
			time.Sleep(time.Until(p.due)) // the distance
			if len(p.bytes) > 0 {
				_, _ = to.Write(p.bytes) // the other direction sees the end
			}
		}
		_ = to.Close()
	})
	for {
		b := make([]byte, 64<<10)
		n, err := from.Read(b)
		way <- parcel{b[:n], time.Now().Add(d.delay)}
		if err != nil {
			close(way)
			return
		}
	}
}

func (d *distance) add(c net.Conn) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.conns == nil {
		_ = c.Close()
		return false
	}
	d.conns[c] = true
	return true
}

func (d *distance) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for c := range d.conns {
		_ = c.Close()
	}
	d.conns = nil
}
