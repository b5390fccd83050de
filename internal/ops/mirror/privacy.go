package mirror

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/ops"
)

// Privacy says whether a subtree may have znodes that not every client can read. A mirror stores no ACLs, so it records
// this instead, and an import then does not publish its files.
type Privacy byte

// Values of Privacy.
const (
	PrivacyUnknown Privacy = iota // the directory keeps its earlier record
	WorldReadable
	MayBePrivate
)

// PrivacyOf returns the Privacy of the subtree at top, as c reads it. hasLogin tells whether c presents a password, a
// Kerberos ticket or a client certificate.
func PrivacyOf(ctx context.Context, c *ops.Conn, top string, hasLogin bool) Privacy {
	// Any znode below an open root may be private, and reading all ACLs would cost a request for each.
	if hasLogin {
		return MayBePrivate
	}

	acl, _, err := c.ACL(ctx, top)
	switch {
	case errors.Is(err, ops.ErrNoNode):
		return PrivacyUnknown
	case err != nil, ops.WorldPerms(acl)&ops.PermRead == 0:
		return MayBePrivate
	}
	return WorldReadable
}
