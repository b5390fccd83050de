// Package dns resolves the host names and SRV records of servers for the whole process.
//
// Lookups run in the background and are never cancelled. The system's resolver asks the second name server
// only after the first has been silent for several seconds, so a caller that cancelled and retried would
// never get an answer. The last good addresses of each name are remembered, and used while DNS is slow or
// failing.
package dns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// headStart is how long a lookup may take before remembered addresses are used instead.
	headStart = 300 * time.Millisecond
	// freshFor is how long an answer is used without a new lookup.
	freshFor = time.Second
	// maxFirstWait limits [AwaitFirst]. It covers two silent name servers with the usual timeout of 5 s.
	maxFirstWait = 15 * time.Second
)

// entry is what the process knows about one name.
type entry struct {
	addrs      []netip.Addr // the last good answer
	servers    []string     // replaces addrs for an SRV address
	answeredAt time.Time
	err        error // the result of the last finished lookup
	removed    bool  // DNS has denied that the name exists since the last good answer

	pending   chan struct{} // closed when the running lookup finishes; nil if there is none
	startedAt time.Time
}

var (
	mu      sync.Mutex
	entries = make(map[string]entry)
)

// refresh returns the entry for host. It starts a lookup unless one is running or the answer is fresh.
func refresh(host string) entry {
	if ip, err := netip.ParseAddr(host); err == nil {
		return entry{addrs: []netip.Addr{ip}}
	}

	mu.Lock()
	defer mu.Unlock()
	e := entries[host]
	if e.pending == nil && time.Since(e.answeredAt) >= freshFor {
		e.pending, e.startedAt = make(chan struct{}), time.Now()
		entries[host] = e

		// The resolver's own timeouts end the lookup.
		if IsSRV(host) {
			go querySRV(net.DefaultResolver, host)
		} else {
			go query(net.DefaultResolver, host, e)
		}
	}
	return e
}

func lookUp(r *net.Resolver, network, host string) ([]netip.Addr, error) {
	addrs, err := r.LookupNetIP(context.Background(), network, host)
	for i := range addrs {
		addrs[i] = addrs[i].Unmap()
	}
	return addrs, err
}

// lookUpKeeping resolves host, and keeps the old addresses of a family whose query fails.
//
// Package net hides such a failure if the other family has an answer. It also reports "no such host" if a search
// domain fails and the bare name does not exist. A strict lookup of the missing family reveals both failures.
// This is reliable only on Linux, because the native resolvers of other systems have no strict mode.
func lookUpKeeping(r *net.Resolver, host string, old entry) ([]netip.Addr, error) {
	addrs, err := lookUp(r, "ip", host)
	if old.removed || (err != nil && !IsNotFound(err)) {
		return addrs, err
	}

	strict := &net.Resolver{PreferGo: r.PreferGo, Dial: r.Dial, StrictErrors: true}
	for network, inFamily := range map[string]func(netip.Addr) bool{"ip4": netip.Addr.Is4, "ip6": netip.Addr.Is6} {
		kept := slices.DeleteFunc(slices.Clone(old.addrs), func(a netip.Addr) bool { return !inFamily(a) })
		if len(kept) == 0 || slices.ContainsFunc(addrs, inFamily) {
			continue
		}

		// A server that has moved must be reachable during a slow strict lookup.
		if len(addrs) > 0 {
			mu.Lock()
			e := entries[host]
			e.addrs = slices.Concat(addrs, kept)
			entries[host] = e
			mu.Unlock()
		}

		found, strictErr := lookUp(strict, network, host)
		if failure, ok := errors.AsType[*net.DNSError](strictErr); ok && !failure.IsNotFound {
			if len(addrs) == 0 {
				return nil, failure
			}
			found = kept
		}
		if len(found) > 0 {
			addrs, err = append(addrs, found...), nil
		}
	}

	return addrs, err
}

func query(r *net.Resolver, host string, old entry) {
	addrs, err := lookUpKeeping(r, host, old)
	if failure, ok := errors.AsType[*net.DNSError](err); ok && failure.IsTimeout {
		err = timeoutError(host) // the original text has a port number that differs on every attempt
	}

	mu.Lock()
	defer mu.Unlock()
	e := entries[host]
	close(e.pending)
	e.pending = nil
	e.err = err
	e.removed = e.removed || IsNotFound(err)
	if err == nil {
		e = entry{addrs: addrs, answeredAt: time.Now()}
	}
	entries[host] = e
}

func current(host string) entry {
	mu.Lock()
	defer mu.Unlock()
	return entries[host]
}

func timeoutError(host string) error {
	return &net.DNSError{Name: host, Err: "the DNS server has not answered", IsTimeout: true, UnwrapErr: context.DeadlineExceeded}
}

// IsNotFound reports whether err means that a name does not exist.
func IsNotFound(err error) bool {
	failure, ok := errors.AsType[*net.DNSError](err)
	return ok && failure.IsNotFound
}

// LastError returns the error of the last finished lookup of host.
func LastError(host string) error { return current(host).err }

// IsRemoved reports whether DNS has denied that host exists since its last good answer.
func IsRemoved(host string) bool { return current(host).removed }

// Lookup is a lookup that may still be running.
type Lookup struct {
	host  string
	known entry
}

// Start begins to resolve host, which may also be an IP address.
func Start(host string) Lookup { return Lookup{host, refresh(host)} }

// Poll returns the best addresses that are known at the end of the lookup's head start. It returns the old
// addresses of a name that no longer exists only if allowRemoved is set, because they may now belong to
// another service.
func (l Lookup) Poll(ctx context.Context, allowRemoved bool) ([]netip.Addr, error) {
	ctx, cancel := context.WithDeadline(ctx, l.known.startedAt.Add(headStart))
	defer cancel()
	return l.wait(ctx, allowRemoved)
}

func (l Lookup) wait(ctx context.Context, allowRemoved bool) ([]netip.Addr, error) {
	e := l.known
	if e.pending != nil {
		select {
		case <-e.pending:
		case <-ctx.Done():
		}
		e = current(l.host)
	}

	switch {
	case len(e.addrs) > 0 && (allowRemoved || !e.removed):
		return slices.Clone(e.addrs), nil
	case e.err != nil:
		return nil, e.err
	}
	return nil, timeoutError(l.host)
}

// Resolve returns the addresses of host. If none are remembered, it waits for the lookup until ctx is done.
func Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	l := Start(host)
	if addrs, err := l.Poll(ctx, false); err == nil {
		return addrs, nil
	}
	return l.wait(ctx, false)
}

// AwaitFirst starts to resolve servers, which have the form HOST:PORT or are an SRV address. It waits while none of
// them has had a result yet, for at most 15 seconds. Calling it first keeps slow DNS from using up a connect timeout.
func AwaitFirst(ctx context.Context, servers []string) {
	ctx, finish := context.WithTimeout(ctx, maxFirstWait)
	defer finish()

	if address, found := srvAddress(servers); found {
		e := refresh(address)
		if e.servers != nil || e.err != nil {
			return
		}
		servers, _ = awaitServers(ctx, address, e) // connecting reports the error
	}

	var waiters sync.WaitGroup
	for _, server := range servers {
		host, _, _ := net.SplitHostPort(server) // connecting reports an invalid address
		l := Start(host)
		if l.known.addrs != nil || l.known.err != nil {
			finish()
			continue
		}
		waiters.Go(func() {
			_, _ = l.wait(ctx, false)
			finish()
		})
	}

	waiters.Wait()
}
