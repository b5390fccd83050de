package seed

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops/backup"
)

// fingerprints are hashes of a tree's paths, values and ACLs. They ignore order and counters, because those vary in a
// live source whose content stays the same.
//
// A new cluster stores the first one. An existing cluster may have stored a hash that includes the open ACLs which its
// source listed: those of the roots, or all of them. The other two are for such clusters.
type fingerprints [3][sha256.Size]byte

func (f *fingerprints) add(n backup.Node, isRoot bool) {
	current, withRoots, withAll := n.ACL, n.ACL, n.ACL
	switch {
	case n.AnyACL:
		current = nil
	case n.ACL == nil && isRoot:
		withRoots, withAll = wire.WorldACL(), wire.WorldACL()
	case n.ACL == nil && !n.Denied && !n.Omitted:
		withAll = wire.WorldACL()
	}

	content := fmt.Appendf(nil, "%q %t %d %s", n.Path, n.Null, len(n.Data), n.Data)
	for i, acl := range [][]wire.ACL{current, withRoots, withAll} {
		text := content
		for _, e := range acl {
			text = fmt.Appendf(text, " %d %q %q", e.Perms, e.Scheme, e.ID)
		}
		sum := sha256.Sum256(text)
		subtle.XORBytes(f[i][:], f[i][:], sum[:])
	}
}

func (f *fingerprints) strings() (all []string) {
	for _, sum := range f {
		all = append(all, hex.EncodeToString(sum[:]))
	}
	return all
}
