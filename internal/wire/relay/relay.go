// Package relay is a frame-level proxy between ZooKeeper clients and one server. [Start] runs it, and a [Handler] can
// forward, alter or drop each frame. The relay itself changes nothing and does not need to understand the operations.
// 'zooctl proxy' and the test proxies are built on it.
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

// DefaultMaxRequest is the default limit on a client frame, in bytes. It is far above any usual
// jute.maxbuffer, so that the server's limit applies rather than the relay's.
const DefaultMaxRequest = 64 << 20

// acceptRetryDelay is the delay after Accept fails, for example because the process has run out of file
// descriptors.
const acceptRetryDelay = 50 * time.Millisecond

// Config configures a relay. T is the per-request state that a handler keeps until the reply arrives.
type Config[T any] struct {
	// Dial connects to the server.
	Dial func(context.Context) (net.Conn, error)
	// Accept returns the handler of a new connection, or nil to close it.
	Accept func(*Link) Handler[T]
	// MaxRequest raises the limit on client frames, in bytes. Values below DefaultMaxRequest are ignored.
	MaxRequest int
	// Linger is how long the handler may still get replies after the client has closed its connection.
	Linger time.Duration
}

// TCP returns a [Config.Dial] for a server without TLS.
func TCP(server string) func(context.Context) (net.Conn, error) {
	return func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", server) }
}

// Relay accepts clients on one listener and forwards their connections to the server.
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
				time.Sleep(acceptRetryDelay)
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

// Addr returns the address that clients should connect to.
func (r *Relay) Addr() string { return r.listener.Addr().String() }

// Links returns the current connections.
func (r *Relay) Links() []*Link {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.links))
}

// Sever closes the current connections.
func (r *Relay) Sever() {
	for _, link := range r.Links() {
		link.closeWithCause(ErrSevered)
	}
}

// Close stops listening, waits up to grace for connections to finish, and closes the rest. It returns after
// all handlers have returned.
func (r *Relay) Close(grace time.Duration) {
	_ = r.listener.Close()
	r.accepting.Wait()
	defer time.AfterFunc(grace, r.Sever).Stop()
	r.serving.Wait()
}
