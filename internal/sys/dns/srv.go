package dns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
)

// SRVPrefix begins an SRV address, dns-srv://NAME, which stands for the servers in the SRV records of NAME.
//
// An SRV address is the only element of its server list. It stays in the list, so that it identifies the ensemble
// when the records change. Only code that contacts a server replaces it, using the functions in this file. They
// return any other list unchanged, without a lookup.
const SRVPrefix = "dns-srv://"

// IsSRV reports whether server is an SRV address.
func IsSRV(server string) bool { return strings.HasPrefix(server, SRVPrefix) }

// srvAddress returns the SRV address that servers consists of.
func srvAddress(servers []string) (address string, found bool) {
	if len(servers) != 1 || !IsSRV(servers[0]) {
		return "", false
	}
	return servers[0], true
}

// KnownServers returns the servers from the last good answer, and starts no lookup. If there has been no such
// answer, the result is the SRV address itself.
func KnownServers(servers []string) []string {
	address, found := srvAddress(servers)
	if !found {
		return servers
	}

	if known := current(address).servers; known != nil {
		return slices.Clone(known)
	}
	return servers
}

// PollServers looks up the records again, and returns the best servers that are known at the end of the lookup's
// head start. It fails only if there has never been a good answer.
//
// Unlike an old IP address, an old record remains usable after its name is removed, because it holds a host name
// that is resolved again.
func PollServers(ctx context.Context, servers []string) ([]string, error) {
	address, found := srvAddress(servers)
	if !found {
		return servers, nil
	}
	e := refresh(address)

	// If DNS is slow, the records and the hosts share one head start.
	for _, server := range e.servers {
		host, _, _ := net.SplitHostPort(server) // serversOf has built the address
		refresh(host)
	}

	ctx, cancel := context.WithDeadline(ctx, e.startedAt.Add(headStart))
	defer cancel()
	return awaitServers(ctx, address, e)
}

// ResolveServers is like [PollServers], but if no servers are remembered, it waits for the lookup until ctx is done.
func ResolveServers(ctx context.Context, servers []string) ([]string, error) {
	known, err := PollServers(ctx, servers)
	if err == nil {
		return known, nil
	}
	return awaitServers(ctx, servers[0], current(servers[0]))
}

// awaitServers waits for the pending lookup of e until ctx is done, and returns the servers that are then known.
func awaitServers(ctx context.Context, address string, e entry) ([]string, error) {
	if e.pending != nil {
		select {
		case <-e.pending:
		case <-ctx.Done():
		}
		e = current(address)
	}

	if e.servers != nil {
		return slices.Clone(e.servers), nil
	}
	return nil, fmt.Errorf("DNS %w", cmp.Or(e.err, timeoutError(strings.TrimPrefix(address, SRVPrefix))))
}

// querySRV looks up the records for an SRV address, and stores the result.
func querySRV(r *net.Resolver, address string) {
	servers, err := lookUpSRV(r, strings.TrimPrefix(address, SRVPrefix))

	mu.Lock()
	defer mu.Unlock()

	e := entries[address]
	close(e.pending)
	e.pending, e.err = nil, err
	if err == nil {
		e = entry{servers: servers, answeredAt: time.Now()}
	}
	entries[address] = e
}

// lookUpSRV returns at least one server, or an error.
func lookUpSRV(r *net.Resolver, name string) ([]string, error) {
	// If only some records are malformed, package net returns the others together with an error.
	_, records, err := r.LookupSRV(context.Background(), "", "", name)
	if servers := serversOf(records); len(servers) > 0 {
		return servers, nil
	}

	failure, isDNSError := errors.AsType[*net.DNSError](err)
	switch {
	case err == nil:
		return nil, &net.DNSError{Name: name, Err: "no SRV record has a host and a port", IsNotFound: true}
	case isDNSError && failure.IsNotFound:
		return nil, &net.DNSError{Name: name, Err: "no SRV records found", IsNotFound: true}
	case isDNSError && failure.IsTimeout:
		return nil, timeoutError(name)
	}
	return nil, err
}

// serversOf converts records to sorted HOST:PORT addresses. Like ZooKeeper's own client, it ignores priorities and
// weights. It removes the final dot of a host name, which certificates and Kerberos principals do not have.
func serversOf(records []*net.SRV) []string {
	var servers []string
	for _, record := range records {
		host := strings.ToLower(strings.TrimSuffix(record.Target, "."))
		if host != "" && record.Port != 0 {
			servers = append(servers, net.JoinHostPort(host, strconv.Itoa(int(record.Port))))
		}
	}

	slices.Sort(servers)
	return slices.Compact(servers)
}
