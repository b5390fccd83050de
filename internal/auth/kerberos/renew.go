package kerberos

import (
	"context"
	"net"
	"time"
)

const (
	// firstRenewal spares the KDC the requests of commands that end at once.
	firstRenewal = 100 * time.Millisecond
	minRenewal   = time.Second
	maxRenewal   = time.Minute // also after a failure
	fetchLimit   = 10 * time.Second
)

// Renew keeps a valid ticket for every host until ctx ends, so that a session can move to any server while the
// KDC is down. It calls expired when a ticket has ended and there is no new one, once until that changes.
func (c *Client) Renew(ctx context.Context, hosts []string, expired func(error)) {
	reported := false
	for pause := firstRenewal; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		pause = maxRenewal
		var problem error
		for _, server := range resolve(ctx, hosts) {
			next, err := c.renew(ctx, server)
			pause = min(pause, max(next, minRenewal))
			if err != nil {
				problem = err
			}
		}
		if problem != nil && !reported && ctx.Err() == nil {
			expired(problem)
		}
		reported = problem != nil
	}
}

// renew gets a ticket for a server if one is due, and returns the time until the next look. It fails only if the
// old ticket has ended.
func (c *Client) renew(ctx context.Context, server Server) (time.Duration, error) {
	old, found := c.heldTicket(server)
	if found && time.Now().Before(old.RenewAt) {
		return time.Until(old.RenewAt), nil
	}
	ctx, cancel := context.WithTimeout(ctx, fetchLimit)
	defer cancel()
	fresh, err := c.fetch(ctx, server)
	switch {
	case err == nil:
		return time.Until(fresh.End) / 2, nil
	case !found: // the server may have no principal yet
		return maxRenewal, nil
	case time.Now().Before(old.End):
		return time.Until(old.End) / 2, nil
	}
	return maxRenewal, err
}

func resolve(ctx context.Context, hosts []string) (servers []Server) {
	for _, host := range hosts {
		ips, _ := net.DefaultResolver.LookupHost(ctx, host) // a host without an address needs no ticket
		for _, ip := range ips {
			servers = append(servers, Server{host, ip})
		}
	}
	return servers
}
