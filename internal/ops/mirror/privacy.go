package mirror

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/folder"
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

// clearPrivateMark removes the mark of an earlier mirror, once all its files have been replaced. The file of an
// unreadable znode is kept, and so is the mark.
func (m *Mirror) clearPrivateMark() error {
	if m.opts.Privacy != WorldReadable || len(slices.Collect(m.watcher.Denied())) > 0 {
		return nil
	}
	return m.written.remove(folder.PrivateMark)
}
