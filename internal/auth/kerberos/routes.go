package kerberos

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// kdcClient locates and queries the KDCs of any realm.
type kdcClient struct {
	profile
	lookupSRV  func(ctx context.Context, service, network, name string) (string, []*net.SRV, error)
	timeoutErr *atomic.Pointer[Error] // if set, receives the error to report while a KDC is awaited

	callerDeadline time.Time // no exchange times out before this time
}

func newKDCClient(p profile) kdcClient {
	return kdcClient{profile: p, lookupSRV: net.DefaultResolver.LookupSRV}
}

// route is a KDC's transport protocol and address.
type route struct{ network, addr string }

// sameKDC reports whether two routes have the same address, ignoring case and a trailing dot in the host
// name.
func (r route) sameKDC(other route) bool {
	return strings.EqualFold(strings.Replace(r.addr, ".:", ":", 1), strings.Replace(other.addr, ".:", ":", 1))
}

// startingWith returns a copy of routes with first moved to the front.
func startingWith(first route, routes []route) []route {
	return append([]route{first}, slices.DeleteFunc(slices.Clone(routes), func(r route) bool { return r == first })...)
}

// routes returns the routes to a realm's KDCs, from krb5.conf or else from DNS.
func (k kdcClient) routes(ctx context.Context, realm string) ([]route, error) {
	listed := k.values("realms", realm, "kdc")
	if len(listed) == 0 {
		var err error
		if listed, err = k.lookupKDCs(ctx, "kerberos", realm); err != nil {
			return nil, noKDCErrorf("krb5.conf names no KDC of the realm %s, and DNS does not answer; add one under [realms]", realm)
		}
	}
	if len(listed) == 0 {
		return nil, loginErrorf("no KDC of the realm %s is known; add one under [realms] in krb5.conf, or specify another file with --kerberos-config", realm)
	}

	routes := k.routesTo(listed)
	if len(routes) == 0 {
		return nil, loginErrorf("the realm %s has only KDC proxies (https), which are not supported; add kdc = HOST to krb5.conf", realm)
	}
	return routes, nil
}

// primaryRoutes returns the routes to a realm's primary KDC, if it is known.
func (k kdcClient) primaryRoutes(ctx context.Context, realm string) []route {
	for _, setting := range []string{"primary_kdc", "master_kdc"} {
		if listed := k.values("realms", realm, setting); len(listed) > 0 {
			return k.routesTo(listed)
		}
	}
	if len(k.values("realms", realm, "kdc")) > 0 {
		return nil // do not delay the report of a wrong key with a DNS lookup
	}
	listed, _ := k.lookupKDCs(ctx, "kerberos-master", realm) // on failure, the caller keeps the replica's answer
	return k.routesTo(listed)
}

// lookupKDCs returns the KDCs in a realm's DNS SRV records, in the syntax of krb5.conf's kdc setting. A
// failed lookup is an error, but a missing record is not.
func (k kdcClient) lookupKDCs(ctx context.Context, service, realm string) (listed []string, err error) {
	if k.isOff("dns_lookup_kdc") || k.isOff("dns_fallback") {
		return nil, nil
	}

	for _, network := range []string{"tcp", "udp"} {
		_, records, failed := k.lookupSRV(ctx, service, network, realm+".")
		if dns, ok := errors.AsType[*net.DNSError](failed); ok && !dns.IsNotFound {
			err = failed
		}
		for _, r := range records {
			if r.Target != "." { // "." means that the service is not available
				listed = append(listed, net.JoinHostPort(r.Target, strconv.Itoa(int(r.Port))))
			}
			// List the UDP route explicitly, so that udp_preference_limit cannot remove the only route.
			if r.Target != "." && network == "udp" {
				listed = append(listed, "udp/"+listed[len(listed)-1])
			}
		}

		if len(listed) > 0 {
			return listed, nil
		}
	}
	return nil, err
}

// routesTo converts kdc entries to routes. TCP routes come first, because TCP is reliable and can carry large
// tickets.
func (p profile) routesTo(listed []string) []route {
	var tcp, udp []route
	for _, kdc := range listed {
		if strings.Contains(kdc, "://") {
			continue
		}

		only, addr := splitKDC(firstWord(kdc))
		if only != "udp" {
			tcp = append(tcp, route{"tcp", addr})
		}
		if only == "udp" || (only == "" && p.setting("udp_preference_limit") != "1") {
			udp = append(udp, route{"udp", addr})
		}
	}
	return slices.Compact(append(tcp, udp...))
}

// splitKDC reads [tcp/|udp/]HOST[:PORT].
func splitKDC(text string) (network, addr string) {
	network, addr, ok := strings.Cut(text, "/")
	if !ok {
		network, addr = "", text
	}
	if _, _, err := net.SplitHostPort(addr); err != nil {
		addr = net.JoinHostPort(strings.Trim(addr, "[]"), "88")
	}
	return network, addr
}
