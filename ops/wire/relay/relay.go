// Package relay passes the connections of ZooKeeper clients on to one server, frame by frame. A [Handler] sees each
// frame and decides its fate. The relay changes no byte by itself, and needs to know no operation.
//
// 'zooctl proxy' and the proxies of the tests are handlers.
package relay

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// DefaultMaxRequest is far above any jute.maxbuffer in use, so that the server decides what is too long.
const DefaultMaxRequest = 64 << 20

// acceptPause is the wait after a failed accept, as when file descriptors have run out.
const acceptPause = 50 * time.Millisecond

// Config describes a relay. T is what a handler remembers of a request until its reply.
type Config[T any] struct {
	// Dial connects to the server.
	Dial func(context.Context) (net.Conn, error)
	// Accept returns the handler of a new connection, or nil to close it.
	Accept func(*Link) Handler[T]
	// MaxRequest is the longest frame of a client, in bytes, if that is above DefaultMaxRequest.
	MaxRequest int
	// Linger is how long the handler may still get replies after the client has closed its connection.
	Linger time.Duration
}

// TCP returns a [Config.Dial] for a server without TLS.
func TCP(server string) func(context.Context) (net.Conn, error) {
	return func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", server) }
}

// Relay serves one listener.
type Relay struct {
	listener           net.Listener
	accepting, serving sync.WaitGroup

	mu    sync.Mutex
	links map[*Link]bool
}

// Start serves the listener until [Relay.Close].
func Start[T any](listener net.Listener, cfg Config[T]) *Relay {
	r := &Relay{listener: listener, links: make(map[*Link]bool)}
	r.accepting.Go(func() {
		for {
			client, err := listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil {
				time.Sleep(acceptPause)
				continue
			}
			link := newLink(client)
			r.mu.Lock()
			r.links[link] = true
			r.mu.Unlock()
			r.serving.Go(func() {
				serve(link, cfg)
				r.mu.Lock()
				defer r.mu.Unlock()
				delete(r.links, link)
			})
		}
	})
	return r
}

// Addr is the address for clients.
func (r *Relay) Addr() string { return r.listener.Addr().String() }

// Links returns the present connections.
func (r *Relay) Links() []*Link {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.links))
}

// Sever closes the present connections.
func (r *Relay) Sever() {
	for _, link := range r.Links() {
		link.end(ErrSevered)
	}
}

// Close stops listening, gives the connections some time to end by themselves, and severs the rest. It returns
// when all handlers have ended.
func (r *Relay) Close(grace time.Duration) {
	_ = r.listener.Close()
	r.accepting.Wait()
	defer time.AfterFunc(grace, r.Sever).Stop()
	r.serving.Wait()
}
