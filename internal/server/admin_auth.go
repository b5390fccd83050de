package server

import (
	"net/http"
	"net/netip"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// authorize checks that the Authorization header identifies a client with all permissions on the root znode.
// The header is "digest USER:PASSWORD", or "ip" to use the client's address. Messages and status codes match
// Apache ZooKeeper.
func (a *adminHandler) authorize(r *http.Request) (status int, reason string) {
	header := r.Header.Get("Authorization")
	if header == "" {
		return http.StatusUnauthorized, "Auth info is missing for the command"
	}

	id, ok := a.authenticate(header, r.RemoteAddr)
	if !ok {
		a.s.stats.authFailed.Add(1)
		return http.StatusUnauthorized, "Not authenticated"
	}

	a.s.mu.RLock()
	defer a.s.mu.RUnlock()
	if root := a.s.tree.Node("/"); root != nil && !a.s.cfg.SkipACL {
		encodedIDs := id.Append(nil)
		for bit := wire.PermRead; bit <= wire.PermAll; bit <<= 1 {
			if !a.s.tree.Allowed(root, bit, encodedIDs) {
				return http.StatusForbidden, "Not authorized"
			}
		}
	}
	return http.StatusOK, ""
}

// authenticate authenticates an Authorization header sent from the given address.
func (a *adminHandler) authenticate(header, from string) (wire.Identities, bool) {
	scheme, secret, hasSecret := strings.Cut(header, " ")
	switch {
	case strings.Contains(secret, " "):
	case scheme == schemeIP:
		if addr, err := netip.ParseAddrPort(from); err == nil {
			return wire.Identities{{Scheme: schemeIP, ID: addr.Addr().Unmap().String()}}, true
		}
	case scheme == schemeDigest && hasSecret && secret != "":
		return a.s.digestIdentities(secret), true
	}
	return nil, false
}
