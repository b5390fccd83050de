package ops

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// AddAuth adds an identity to the session, without waiting for confirmation. If the server rejects the
// identity, the session is lost.
func (c *Conn) AddAuth(ctx context.Context, id Auth) error {
	if err := ctx.Err(); err != nil {
		return wrapError("auth", "", err)
	}

	c.mu.Lock()
	c.cfg.Auth = append(slices.Clone(c.cfg.Auth), id) // resent after every reconnect
	c.mu.Unlock()

	s, err := c.awaitTransport(ctx)
	if err != nil {
		return wrapError("auth", "", err)
	}
	_, _ = s.Write(authFrame(id)) // after a failure the next connection sends it
	return nil
}

func authFrame(id Auth) []byte {
	return wire.Frame(&wire.RequestHeader{Xid: wire.XidAuth, Op: wire.OpAuth}, &wire.AuthRequest{Scheme: id.Scheme, Auth: id.Data})
}

func (c *Conn) currentAuth() []Auth {
	c.mu.Lock()
	defer c.mu.Unlock()
	ids := c.credentials.identities(c.cfg.Auth)
	for i, id := range c.rotation.fallback {
		if id.hasPasswordFile() {
			ids[i] = id
		}
	}
	return ids
}
