package doctor

import (
	"cmp"
	"context"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// znode is the information about a znode that rules inspect.
type znode struct {
	path     string
	depth    int
	stat     ops.Stat
	children []string
}

// parentZnode is a znode with a summary of its children.
type parentZnode struct {
	znode

	oldSequentials int   // number of persistent sequential children older than leakedSequentialAge
	minCounter     int64 // one more than the highest sequence number among persistent children
	results        int64 // number of stored results, if the znode is a pool
	queue          lockQueue
	appManaged     bool // a well-known application cleans up its children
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
func (exam *examination) walk(ctx context.Context, conn *ops.Conn) error {
	var failures ops.Failures
	var open []*parentZnode // stack of parent znodes whose children are still being visited
	popTo := func(depth int) {
		for len(open) > 0 && open[len(open)-1].depth >= depth {
			exam.finishParent(open[len(open)-1])
			open = open[:len(open)-1]
		}
	}

	acls := aclReader{exam: exam, conn: conn, failures: &failures}
	recipes := recipeACLChecker{exam: exam, conn: conn}
	for v, err := range conn.Scan(ctx, cmp.Or(exam.Root, "/"), ops.ScanOptions{Stat: true}) {
		if err != nil {
			return err
		}

		popTo(v.Depth)
		exam.znodes++
		if v.Err != nil {
			failures = append(failures, &ops.Error{Op: "doctor", Path: v.Path, Err: v.Err})
			continue
		}
		if conn.IsReserved(v.Path) {
			continue
		}

		z := znode{path: v.Path, depth: v.Depth, stat: v.Stat, children: v.Children}
		exam.visit(&z)
		if err := recipes.add(ctx, &z); err != nil {
			return err
		}

		var parent *parentZnode
		if len(open) > 0 {
			parent = open[len(open)-1]
			parent.add(exam, &z)
		}
		if len(v.Children) > 0 {
			open = append(open, &parentZnode{znode: z, appManaged: isAppManaged(&z, parent)})
		}

		if exam.Deep {
			if err := acls.add(ctx, v.Path); err != nil {
				return err
			}
		}
	}

	popTo(0)
	if err := recipes.flush(ctx); err != nil {
		return err
	}
	if err := acls.flush(ctx); err != nil {
		return err
	}
	return failures.OrNil()
}

func (exam *examination) visit(z *znode) {
	if owner := z.stat.EphemeralOwner; owner != 0 {
		h := exam.ephemeralsOf(owner)
		h.znodes++
		h.bytes += len(z.path) + lengthPrefixBytes
		h.example = z.path
	}
	for i := range exam.rules {
		if r := &exam.rules[i]; r.checkZnode != nil {
			exam.addFinding(r, z.path, r.checkZnode(exam, z, r.limit))
		}
	}
}

// lengthPrefixBytes is the size of the length prefix of a string in a list.
const lengthPrefixBytes = 4

func (exam *examination) ephemeralsOf(session int64) *sessionEphemerals {
	h := exam.sessions[session]
	if h == nil {
		h = &sessionEphemerals{}
		exam.sessions[session] = h
	}
	return h
}

func (exam *examination) finishParent(f *parentZnode) {
	f.queue.recordWaits(exam, f.path)
	for i := range exam.rules {
		if r := &exam.rules[i]; r.checkParent != nil {
			exam.addFinding(r, f.path, r.checkParent(exam, f, r.limit))
		}
	}
}

// add updates the parent's summary with one child.
func (z *parentZnode) add(s *examination, child *znode) {
	name := child.path[strings.LastIndexByte(child.path, '/')+1:]
	if name == recipelayout.PoolDone || name == recipelayout.PoolDead {
		z.results += int64(child.stat.NumChildren)
	}

	if !sequence.HasSuffix(name) {
		return
	}
	if after := sequence.NextAfterName(name); after > 0 && child.stat.EphemeralOwner == 0 {
		// The numbers are user-chosen request IDs in Solr's overseer, and ledger IDs in BookKeeper's "urL" znodes.
		if !strings.Contains(z.path, "/overseer/") && !strings.HasPrefix(name, "urL") {
			z.minCounter = max(z.minCounter, after)
		}
		if !z.appManaged && s.Now.Sub(child.stat.Created()) > leakedSequentialAge {
			z.oldSequentials++
		}
	}

	z.queue.add(s, z.path, name, &child.stat)
}

// aclBatchSize is how many ACLs are read together.
const aclBatchSize = 1000

// aclReader reads ACLs in batches and applies the ACL rules to them.
type aclReader struct {
	exam     *examination
	conn     *ops.Conn
	failures *ops.Failures
	paths    []string
}

func (a *aclReader) add(ctx context.Context, path string) error {
	a.paths = append(a.paths, path)
	if len(a.paths) < aclBatchSize {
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

		for j := range a.exam.rules {
			if r := &a.exam.rules[j]; r.checkACL != nil {
				a.exam.addFinding(r, a.paths[i], r.checkACL(found.ACL))
			}
		}
	}

	a.paths = a.paths[:0]
	return nil
}
