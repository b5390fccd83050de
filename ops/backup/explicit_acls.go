package backup

import (
	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/ops"
)

// markedSubtrees holds the roots of the subtrees that have the field explicit_acls in an export file. A stack of
// ancestors would not do, because someone may have added a record at the end of the file.
type markedSubtrees map[string]struct{}

func (s markedSubtrees) add(root string) { s[root] = struct{}{} }

// covers reports whether path or one of its ancestors is marked.
func (s markedSubtrees) covers(path string) bool {
	if len(s) == 0 {
		return false
	}

	for ; ; path = ops.Parent(path) {
		if _, marked := s[path]; marked || path == "/" {
			return marked
		}
	}
}

// recordFor returns the record of the next znode in an export of the tree from. It marks each topmost private znode,
// and lists every ACL below it, so that a record which someone adds there without an ACL inherits one.
//
// A converted file keeps its own marks, because records may already have been added to a file that has none.
func (s markedSubtrees) recordFor(n Node, from origin) record {
	isPrivate := !from.mayBeEdited() && !inherit.IsPublic(n.effectiveACL())
	isCovered := s.covers(n.Path)
	isTopmost := !isCovered && (isPrivate || n.isExplicit || n.mayBePrivate)
	if isTopmost {
		s.add(n.Path)
	}

	if (isCovered || isTopmost) && n.hasKnownACL() {
		n.listsACL = true
	}

	r := recordOf(n)
	r.ExplicitACLs = isTopmost
	return r
}

// interpretACL sets what the acl field of n's record means at its place in the file, whether it is present or not.
func (rd *exportReader) interpretACL(n *Node, hasMark bool) {
	if hasMark {
		rd.marked.add(n.Path)
	}
	isMarked := hasMark || rd.marked.covers(n.Path)
	isRoot := n.Path == rd.root

	// The file is a converted directory, or was written without ACLs. There is nothing to list below a mark.
	if rd.noACL {
		n.mayBePrivate = isMarked
		n.AnyACL = n.ACL == nil || (isRoot && n.listsACL)
		return
	}

	n.isExplicit = isMarked
	n.AnyACL = n.ACL == nil && isMarked

	// An open ACL that is listed only because of the znode's ancestors must not change the fingerprint of a seed.
	if n.listsACL && (isRoot || isMarked) {
		n.ACL = nil
		n.listsACL = isRoot
	}
}
