package datadir

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// Subtree is a subtree recovered from a server's data files. It implements [backup.Tree]. Like an export, it
// omits ephemeral znodes by default, and /zookeeper if its root is "/".
type Subtree struct {
	At     Point
	Notes  []string // warnings about the files, for the user
	Quotas []string // paths in the subtree that have a quota
	// Expiring counts the containers and the znodes with a TTL.
	Expiring int
	// ListsEphemerals makes Nodes yield ephemeral znodes like all others, for a comparison of two servers.
	ListsEphemerals bool
	// Wrong is an [*IncompleteError] if the replayed tree has diverged from the leader's.
	Wrong error

	root     string
	rootNode *znode
	children map[*znode][]child // sorted by name
}

type child struct {
	name string
	*znode
}

func newSubtree(r *replay, root string) *Subtree {
	prefix := strings.TrimSuffix(root, "/")
	s := &Subtree{At: r.position, root: root, rootNode: r.znodes[prefix], children: make(map[*znode][]child)}
	if r.firstMismatch != nil {
		s.Wrong = newIncompleteError(r.firstMismatch, r.lastGoodZxid)
	}

	prefix += "/"
	for path, n := range r.znodes {
		if limited, ok := quotaOf(path); ok && strings.HasPrefix(limited+"/", prefix) {
			s.Quotas = append(s.Quotas, limited)
		}
		if n.owner != 0 && !n.ephemeral() && (n == s.rootNode || strings.HasPrefix(path, prefix)) {
			s.Expiring++
		}

		if strings.HasPrefix(path, prefix) {
			slash := strings.LastIndexByte(path, '/')
			parent := r.znodes[path[:slash]]
			s.children[parent] = append(s.children[parent], child{path[slash+1:], n})
		}
	}

	for _, children := range s.children {
		slices.SortFunc(children, func(a, b child) int { return strings.Compare(a.name, b.name) })
	}
	slices.Sort(s.Quotas)
	return s
}

// quotaOf reports whether path is a zookeeper_limits znode, and returns the path that its quota applies to.
func quotaOf(path string) (string, bool) {
	rest, ok := strings.CutPrefix(path, "/zookeeper/quota")
	if !ok {
		return "", false
	}
	return strings.CutSuffix(rest, "/zookeeper_limits")
}

// Root returns the path of the subtree.
func (s *Subtree) Root() string { return s.root }

// Nodes yields the znodes depth-first, with siblings sorted by name.
func (s *Subtree) Nodes(ctx context.Context) iter.Seq2[backup.Node, error] {
	return func(yield func(backup.Node, error) bool) { s.walk(ctx, s.root, s.rootNode, yield) }
}

func (s *Subtree) walk(ctx context.Context, path string, n *znode, yield func(backup.Node, error) bool) bool {
	if (n.ephemeral() && !s.ListsEphemerals) || (path == "/zookeeper" && s.root == "/") {
		return true
	}

	node, err := s.node(path, n)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if !yield(node, err) || err != nil {
		return false
	}

	for _, c := range s.children[n] {
		if !s.walk(ctx, ops.Join(path, c.name), c.znode, yield) {
			return false
		}
	}
	return true
}

func (s *Subtree) node(path string, n *znode) (backup.Node, error) {
	if err := ops.CheckPath(path); err != nil || (path == "/" && n != s.rootNode) {
		return backup.Node{}, errtext.New(ErrBadData, "the data files contain a znode with the invalid path %q", path)
	}
	if n.acl == nil || len(*n.acl) == 0 {
		return backup.Node{}, errtext.New(ErrBadData, "the ACL of %s is missing from the snapshot: read the snapshot together with the transaction logs that follow it", path)
	}

	found := ops.Found{Data: n.data}
	for _, c := range s.children[n] {
		found.Children = append(found.Children, c.name)
	}
	found.Stat.NumChildren = int32(len(found.Children))
	// Clients see the number of creates plus deletes, but only the creates are stored.
	found.Stat.Cversion = 2*n.cversion - found.Stat.NumChildren
	found.Stat.Version = n.version

	return backup.Node{
		Path:     path,
		Data:     n.data,
		Null:     n.data == nil,
		ACL:      slices.Clone(*n.acl), // cloned because znodes share the list and --map-acl modifies it
		Counters: backup.CountersOf(path, found),
	}, nil
}
