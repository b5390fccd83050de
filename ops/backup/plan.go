package backup

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/ops/lockout"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// The limits of a batch of znodes that are compared and written together.
const (
	maxBatchNodes = 1000
	maxBatchBytes = 4 << 20
)

// importer holds the state behind a [Plan].
type importer struct {
	ImportOptions

	conn             *ops.Conn
	tree             Tree
	from             origin
	digestIdentities []wire.ACL // the session's digest identities
	session          *lockout.Session
	root             string // destination path
	isRestore        bool   // root is the full path that the tree came from
	keepsParent      bool   // root has the parent that the tree came from
	isMove           bool   // the source is deleted afterwards
	hashSeed         maphash.Seed
	tasks            []task // indexed by the znode's position in the tree
	positions        pathIndex
	planned          bool // planning has finished, so tasks is complete

	hasTemporaryACLs  bool // some znodes have a temporary ACL that must be finalized
	toPrune           []ops.Entry
	counts            Counts
	written           Counts // the creations and changes that the servers have confirmed
	firstDifferent    string // the first znode that differs
	failures          ops.Failures
	earlierImport     finishedImport
	ignored           subtreeMatcher
	sourceIgnored     []string            // patterns that were ignored when the tree was exported
	counterLags       map[int]*counterLag // keyed by the znode's position in the tree
	countersToAdvance []*counterLag
	lostCounters      []string               // the znodes of the fatal reports that OnCounters has not received
	wrongPassword     *lockout.PasswordError // for the first ACL that has one
	inheritances      map[string]inheritance // keyed by parent path, for parents whose ACL the import does not write
	childACLs         aclTable
	prefetchedACLs    map[string][]wire.ACL // what the children of the current batch's existing parents inherit

	// Znodes that are open in the source.
	firstLeftOpen string   // the first new one that stays open although a new znode would be restricted
	firstClosed   string   // the first new one that gets a restricted ACL
	firstKept     string   // the first existing one that keeps its restricted ACL
	refusedToOpen []string // the existing ones that a restore would have to open

	warnedOfUnmapped bool
}

func newImporter(c *ops.Conn, tree Tree, o ImportOptions) *importer {
	seed := maphash.MakeSeed()
	i := &importer{
		ImportOptions:    o,
		conn:             c,
		tree:             cacheTree(tree),
		from:             originOf(tree),
		digestIdentities: c.Identities(),
		session:          lockout.NewSession(c),
		root:             cmp.Or(o.Path, tree.Root()),
		hashSeed:         seed,
		positions:        pathIndex{seed, make(map[uint64]int)},
		counterLags:      make(map[int]*counterLag),
		inheritances:     make(map[string]inheritance),
		childACLs:        aclTable{byKey: make(map[string]aclID)},
	}

	i.isRestore = i.from.isAt(c.Absolute(i.root)) || i.takesTreeAsGiven()
	i.keepsParent = i.from.hasParentOf(c.Absolute(i.root))
	_, i.isMove = tree.(*Move)
	return i
}

// takesTreeAsGiven reports whether the caller has built the tree for this connection, as undo does from its journal.
// Such a tree has no destination, and its paths and ACLs are meant as they are.
func (i *importer) takesTreeAsGiven() bool { return i.from.isCustom && i.Path == "" }

// task is the planned work for one znode.
type task struct {
	action              Action
	missingPerms        wire.Perm // the permissions that this session lacks under the new ACL
	needsFinalACL       bool      // the current ACL is not the final one
	writeData, writeACL bool      // whether a Change must write the data and the ACL
	keepExisting        bool      // the znode differs, but KeepExisting leaves it alone
	trimNewline         bool      // strip the trailing newline before writing
	accessible          bool      // the source has the znode's content, and the session can compare or create it
	isParent            bool      // the znode exists, and has children at the destination
	closed              bool      // the znode is open in the source, but restricted at the destination
	private             bool      // the source gives the znode an ACL that its new children inherit
	childACL            aclID     // what new children inherit, if the import writes the znode's ACL
	version, aversion   int32
	sequence            uint32 // the sequence counter after the planned children are created
	czxid               int64
	checksum            uint64 // hash of the source znode, to detect edits between passes
}

// sourceNode is a source znode with its path mapped to the destination.
type sourceNode struct {
	Node

	index         int  // position in the tree, and index into importer.tasks
	isOpen        bool // the source does not restrict the znode, regardless of MapACL
	hasOwnEntries bool // the source ACL is not simply world:anyone:cdrwa
	omitsOpenACL  bool // the znode is open only because its record has no ACL
	inherits      bool // if the znode is created, its ACL depends on its parent
}

// forEachBatch reads the source tree and calls f with each batch of znodes. phase is passed to [Progress].
// After planning, it fails with [ErrEdited] if the source has changed.
func (i *importer) forEachBatch(ctx context.Context, phase string, f func(context.Context, []sourceNode) error) error {
	var batch []sourceNode
	bytes, at := 0, 0
	for n, err := range i.tree.Nodes(ctx) {
		if err != nil {
			return err
		}

		n.Path = absolutePath(relativePath(n.Path, i.tree.Root()), i.root)
		e, err := i.withMappedACL(ctx, sourceNode{Node: n, index: at})
		if err != nil {
			return err
		}

		if i.planned && (at >= len(i.tasks) || i.tasks[at].checksum != i.sourceChecksum(e.Node)) {
			return &ops.Error{Op: "import", Path: n.Path, Err: ErrEdited}
		}
		if i.planned && i.tasks[at].action == Create && (e.inherits || i.tasks[at].closed) {
			if err := i.inheritACL(ctx, &e); err != nil {
				return err
			}
		}

		batch, bytes = append(batch, e), bytes+len(n.Data)
		at++
		if len(batch) == maxBatchNodes || bytes > maxBatchBytes {
			if err := f(ctx, batch); err != nil {
				return err
			}
			i.Progress.report(phase, at)
			batch, bytes = nil, 0
		}
	}

	if i.planned && at < len(i.tasks) {
		return &ops.Error{Op: "import", Path: i.root, Err: ErrEdited}
	}
	return f(ctx, batch)
}

// sourceChecksum hashes a znode's path, data and ACL, to detect source changes between passes.
func (i *importer) sourceChecksum(n Node) uint64 {
	var h maphash.Hash
	h.SetSeed(i.hashSeed)
	for _, part := range []string{n.Path, string(n.Data)} {
		_, _ = h.WriteString(part) // writes to a hash never fail
		_ = h.WriteByte(0)
	}
	for _, e := range n.ACL {
		maphash.WriteComparable(&h, e)
	}
	return h.Sum64()
}

// plan decides the action for each znode. It rejects a tree that could not be imported completely.
func (i *importer) plan(ctx context.Context) error {
	known := i.positions
	var unknown []string // roots of subtrees whose contents are unknown
	var lacking []string
	atTarget, _ := parseSubtrees(i.Ignore.Paths) // already validated by NewPlan

	err := i.forEachBatch(ctx, "compared", func(ctx context.Context, batch []sourceNode) error {
		found, err := i.compare(ctx, batch)
		if err != nil {
			return err
		}
		i.prefetchInheritedACLs(ctx, batch, found)

		for k, n := range batch {
			t := found[k].task
			t.private = !inherit.IsPublic(n.ACL)
			t.checksum = i.sourceChecksum(n.Node)
			i.hashNode(n.Node, found[k])
			// The report and the undo journal need the resulting value.
			if old := found[k].old; old != nil && n.anyData {
				n.Data, n.Null = old.Data, old.Null
			}

			if t.action == Create {
				if err := i.chooseNewACL(ctx, &n, &t); err != nil {
					return err
				}
			}
			if err := i.checkMirror(n, t); err != nil {
				return err
			}
			if err := i.validateNode(ctx, known, n, &t); err != nil {
				return err
			}
			i.checkNewACL(ctx, n, t)
			i.checkPassword(ctx, n.Node, found[k])
			i.recordWrittenACL(n, &t)
			i.warnIfStaysOpen(n.Node, found[k].old)

			if t.action == Denied || t.action == Unread || n.Omitted {
				unknown = append(unknown, n.Path)
			}
			if (n.Denied || n.Omitted) && !atTarget.covers(n.Path) {
				lacking = append(lacking, n.Path)
			}
			i.sourceIgnored = append(i.sourceIgnored, n.ignoredPatterns...)
			i.collectCounters(known, n, t)
			i.hasTemporaryACLs = i.hasTemporaryACLs || i.hasTemporaryACL(n.Node, t)
			i.tasks = append(i.tasks, t)

			if t.trimNewline {
				n.Data = withoutNewline(n.Data)
			}
			i.reportAction(n.Node, found[k])
			if (t.action == Create || t.writeACL) && slices.ContainsFunc(n.ACL, IsHidden) {
				return &ops.Error{Op: "import", Path: n.Path, Err: ErrHidden}
			}
		}
		return nil
	})
	i.planned = true
	if err != nil {
		return err
	}

	if len(lacking) > 0 {
		// Scripts match the word "lacks".
		i.warn("skipping %s: the source lacks the data, because its znodes were unreadable or ignored", zpath.Summarize(lacking))
	}

	if err := i.planCounters(known); err != nil {
		return err
	}

	if !i.Prune {
		return i.probeIgnored(ctx)
	}

	if _, ok := i.tree.(*Folder); ok && len(i.tasks) == 1 {
		return ErrEmpty
	}
	return i.findZnodesToPrune(ctx, known, unknown)
}

func (i *importer) warn(format string, args ...any) {
	if i.OnMessage != nil {
		i.OnMessage(fmt.Sprintf(format, args...))
	}
}

// pathIndex maps the hash of a path to the znode's position in the tree.
type pathIndex struct {
	seed   maphash.Seed
	byHash map[uint64]int
}

func (p pathIndex) add(path string, at int) { p.byHash[maphash.String(p.seed, path)] = at }

func (p pathIndex) find(path string) (at int, ok bool) {
	at, ok = p.byHash[maphash.String(p.seed, path)]
	return at, ok
}

func (p pathIndex) contains(path string) bool {
	_, ok := p.find(path)
	return ok
}

// validateNode checks that a znode appears only once and after its parent, that it fits into a request, and
// that the new ACLs let this session write it.
func (i *importer) validateNode(ctx context.Context, known pathIndex, n sourceNode, t *task) error {
	if _, twice := known.find(n.Path); twice {
		return fmt.Errorf("%w: %s appears twice", ErrFormat, n.Path)
	}
	known.add(n.Path, n.index)

	if err := checkSize(len(n.Data), i.conn.MaxBuffer()); err != nil && (t.action == Create || t.writeData) {
		return &ops.Error{Op: "import", Path: n.Path, Err: err}
	}
	if (t.action == Create && !n.usesDefaultACL) || t.writeACL {
		if err := i.conn.CheckACL(ctx, n.ACL); err != nil {
			return &ops.Error{Op: "import", Path: n.Path, Err: err}
		}
		t.missingPerms = wire.PermAll &^ i.session.Granted(ctx, i.temporaryACL(n.ACL))
	}
	if t.writeData && t.missingPerms&wire.PermWrite != 0 && i.Overwrite {
		return &ops.Error{Op: "import", Path: n.Path, Err: fmt.Errorf("%w: cannot write its data", ErrLockedOut)}
	}

	if n.Path == i.root {
		return nil
	}

	parent, ok := known.find(ops.Parent(n.Path))
	if !ok {
		return fmt.Errorf("%w: the parent of %s must appear before it", ErrFormat, n.Path)
	}
	if t.action == Create && i.tasks[parent].missingPerms&wire.PermCreate != 0 {
		return &ops.Error{Op: "import", Path: ops.Parent(n.Path), Err: fmt.Errorf("%w: cannot create its children", ErrLockedOut)}
	}
	return nil
}

// reportAction adds a znode's planned action to the counts and passes it to the Report callback.
func (i *importer) reportAction(n Node, found comparison) {
	if n.Omitted {
		return
	}

	a := found.action
	i.counts[a]++
	switch {
	case a == Change && i.firstDifferent == "":
		i.firstDifferent = n.Path
	case a == Unread:
		i.failures = append(i.failures, &ops.Error{Op: "import", Path: n.Path, Err: ops.ErrNoAuth})
	}

	switch {
	case found.opens && found.choice == refuseToOpen:
		i.refusedToOpen = append(i.refusedToOpen, n.Path)
	case found.opens && i.firstKept == "":
		i.firstKept = n.Path
	}

	if i.Report != nil {
		i.Report(Step{Action: a, Path: n.Path, Old: found.old, New: &n, Opens: found.opens})
	}
}
