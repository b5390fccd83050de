package doctor

import (
	"cmp"
	"context"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
)

// znode is the information about a znode that rules inspect.
type znode struct {
	path     string
	depth    int
	stat     ops.Stat
	children []string
}

// folder is a znode with a summary of its children.
type folder struct {
	znode

	old   int   // sequential, persistent znodes that are older than oldAge
	after int64 // lowest sequence counter that exceeds all its persistent children's numbers
	queue queue
	kept  bool // a well-known application cleans up its children
}

// sessionEphemerals summarizes a session's ephemeral znodes and the locks that it waits for.
type sessionEphemerals struct {
	znodes  int
	bytes   int    // total encoded size of the paths
	example string // one of the paths
	waits   []lockWait
}

// walk scans the tree. It applies the znode rules to each znode, and the parent rules once a znode's children
// have been visited.
func (s *examination) walk(ctx context.Context, conn *ops.Conn) error {
	var failures ops.Failures
	var open []*folder // stack of parent znodes whose children are still being visited
	leave := func(depth int) {
		for len(open) > 0 && open[len(open)-1].depth >= depth {
			s.leaveFolder(open[len(open)-1])
			open = open[:len(open)-1]
		}
	}
	acls := aclReader{scene: s, conn: conn, failures: &failures}
	recipes := recipeACLs{scene: s, conn: conn}
	for v, err := range conn.Scan(ctx, cmp.Or(s.Root, "/"), ops.ScanOptions{Stat: true}) {
		if err != nil {
			return err
		}
		leave(v.Depth)
		s.znodes++
		if v.Err != nil {
			failures = append(failures, &ops.Error{Op: "doctor", Path: v.Path, Err: v.Err})
			continue
		}
		if conn.IsReserved(v.Path) {
			continue
		}
		z := znode{path: v.Path, depth: v.Depth, stat: v.Stat, children: v.Children}
		s.visit(&z)
		if err := recipes.add(ctx, &z); err != nil {
			return err
		}
		var parent *folder
		if len(open) > 0 {
			parent = open[len(open)-1]
			parent.add(s, &z)
		}
		if len(v.Children) > 0 {
			open = append(open, &folder{znode: z, kept: isKeptByApplication(&z, parent)})
		}
		if s.Deep {
			if err := acls.add(ctx, v.Path); err != nil {
				return err
			}
		}
	}
	leave(0)
	if err := recipes.flush(ctx); err != nil {
		return err
	}
	if err := acls.flush(ctx); err != nil {
		return err
	}
	return failures.OrNil()
}

func (s *examination) visit(z *znode) {
	if owner := z.stat.EphemeralOwner; owner != 0 {
		h := s.ephemeralsOf(owner)
		h.znodes++
		h.bytes += len(z.path) + recordBytes
		h.example = z.path
	}
	for i := range s.rules {
		if r := &s.rules[i]; r.znode != nil {
			s.report(r, z.path, r.znode(s, z, r.limit))
		}
	}
}

// recordBytes is the size of the length prefix of a string in a list.
const recordBytes = 4

func (s *examination) ephemeralsOf(session int64) *sessionEphemerals {
	h := s.sessions[session]
	if h == nil {
		h = &sessionEphemerals{}
		s.sessions[session] = h
	}
	return h
}

func (s *examination) leaveFolder(f *folder) {
	f.queue.recordWaits(s, f.path)
	for i := range s.rules {
		if r := &s.rules[i]; r.folder != nil {
			s.report(r, f.path, r.folder(s, f, r.limit))
		}
	}
}

// add updates the parent's summary with one child.
func (f *folder) add(s *examination, child *znode) {
	name := child.path[strings.LastIndexByte(child.path, '/')+1:]
	if !sequence.InName(name) {
		return
	}
	if after := sequence.After(name); after > 0 && child.stat.EphemeralOwner == 0 {
		if !strings.Contains(f.path, "/overseer/") { // the users of Solr choose these names
			f.after = max(f.after, after)
		}
		if !f.kept && s.Now.Sub(child.stat.Created()) > oldAge {
			f.old++
		}
	}
	f.queue.add(s, f.path, name, &child.stat)
}

// aclBatch is how many ACLs are read together.
const aclBatch = 1000

// aclReader reads ACLs in batches and applies the ACL rules to them.
type aclReader struct {
	scene    *examination
	conn     *ops.Conn
	failures *ops.Failures
	paths    []string
}

func (a *aclReader) add(ctx context.Context, path string) error {
	if a.paths = append(a.paths, path); len(a.paths) < aclBatch {
		return nil
	}
	return a.flush(ctx)
}

func (a *aclReader) flush(ctx context.Context) error {
	all, err := a.conn.ACLs(ctx, a.paths)
	if err != nil {
		return err
	}
	for i, found := range all {
		if found.Err != nil {
			if err := a.failures.Add(&ops.Error{Op: "doctor", Path: a.paths[i], Err: found.Err}); err != nil {
				return err
			}
			continue
		}
		for j := range a.scene.rules {
			if r := &a.scene.rules[j]; r.acl != nil {
				a.scene.report(r, a.paths[i], r.acl(found.ACL))
			}
		}
	}
	a.paths = a.paths[:0]
	return nil
}
