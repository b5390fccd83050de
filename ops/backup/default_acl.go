package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// withMappedACL returns n with the ACL that the source or the connection's settings give it. For a znode that has to be
// created, the ACL is provisional, and [importer.inheritACL] may replace it.
func (i *importer) withMappedACL(ctx context.Context, n sourceNode) (_ sourceNode, err error) {
	n.isOpen = !isRestricted(n.ACL)
	n.omitsOpenACL = n.ACL == nil && n.hasKnownACL() && !n.isExplicit
	n.hasOwnEntries = !isPlainOpen(n.ACL)

	// The open root of a directory is never compared with an existing znode, but a new one gets its ACL.
	staysOpen := n.listsACL && i.keepsParent && !i.Ignore.ACL
	if n.hasOwnEntries || staysOpen || !i.acceptsAnyACL(n.Node) {
		n.ACL = i.expandAuthScheme(i.mappedACL(n.Node, n.effectiveACL()))
		return n, nil
	}

	n.usesDefaultACL = true
	n.inherits = i.conn.InheritsACL() || i.conn.CopiesParentACL()
	if n.inherits {
		n.ACL = wire.WorldACL()
	} else if n.ACL, err = i.conn.DefaultACL(ctx, n.Path); err != nil {
		return n, err
	}

	// An export directory does not list open ACLs, but MapACL must still apply to them.
	if isPlainOpen(n.ACL) {
		if mapped := i.mappedACL(n.Node, wire.WorldACL()); !isPlainOpen(mapped) {
			n.ACL, n.usesDefaultACL = i.expandAuthScheme(mapped), false
			n.inherits = i.conn.CopiesParentACL()
		}
	}
	return n, nil
}

// isRestricted reports whether acl is known, and withholds a permission from some clients.
func isRestricted(acl []wire.ACL) bool { return acl != nil && ops.WorldPerms(acl) != wire.PermAll }

// mappedACL applies MapACL to acl, unless n was omitted or unreadable.
func (i *importer) mappedACL(n Node, acl []wire.ACL) []wire.ACL {
	if i.MapACL == nil || n.Omitted || n.Denied {
		return acl
	}
	return i.MapACL(slices.Clone(acl)) // clone, because the tree may cache its znodes
}

// mapsOnlyIfNew reports whether the source has no ACL for n, so that its ACL comes from applying MapACL to
// world:anyone. Such an ACL is used only to create the znode. An existing znode keeps its current ACL.
func (i *importer) mapsOnlyIfNew(n Node) bool {
	return n.AnyACL && !n.usesDefaultACL && !isPlainOpen(n.ACL) && i.MapACL != nil && !i.Ignore.ACL
}

// warnIfStaysOpen warns about the first existing znode that stays open despite MapACL.
func (i *importer) warnIfStaysOpen(n Node, old *Node) {
	if !i.warnedOfUnmapped && old != nil && old.ACL != nil && isPlainOpen(old.ACL) && i.mapsOnlyIfNew(n) {
		i.warnedOfUnmapped = true
		i.warn("%s stays open to every client: the source has no ACL for it, so the existing znode keeps its own ACL; use acl set to change it", n.Path)
	}
}

// inheritance is the ACL that the new children of a znode inherit, or the reason why they cannot.
type inheritance struct {
	acl []wire.ACL
	err error
}

// chooseNewACL gives n, which has to be created, the ACL that [chooseACL] selects, and records the choice in t.
func (i *importer) chooseNewACL(ctx context.Context, n *sourceNode, t *task) error {
	facts := i.factsOf(*n)
	facts.unspecified = n.inherits || n.usesDefaultACL
	if n.hasOwnEntries { // a new znode gets these entries even if the import ignores ACLs
		facts.open = n.isOpen && !isRestricted(n.ACL)
	}
	facts.parentClosed = i.parentTask(n.Path).closed
	if chooseACL(facts) != useNewZnodeACL {
		return nil
	}

	if err := i.inheritACL(ctx, n); err != nil {
		return err
	}
	t.closed = facts.open && n.usesDefaultACL
	if t.closed && i.firstClosed == "" {
		i.firstClosed = n.Path
	}
	return nil
}

// planCreation adds the creation of z to the plan without reading the destination, and returns its ACL.
func (i *importer) planCreation(ctx context.Context, z Node) ([]wire.ACL, error) {
	n, err := i.withMappedACL(ctx, sourceNode{Node: z})
	if err != nil {
		return nil, err
	}

	t := task{action: Create}
	if err := i.chooseNewACL(ctx, &n, &t); err != nil {
		return nil, err
	}

	i.recordWrittenACL(n, &t)
	i.positions.add(n.Path, len(i.tasks))
	i.tasks = append(i.tasks, t)
	return n.ACL, nil
}

// checkMirror fails if the new znode n comes from a mirror that may have private znodes, and every client could read
// it although the user has not chosen its ACL.
func (i *importer) checkMirror(n sourceNode, t task) error {
	usesDefaults := i.conn.InheritsACL() && i.MapACL == nil && !i.Ignore.ACL && !i.from.dropsACLs
	if !n.mayBePrivate || t.action != Create || !usesDefaults || ops.WorldPerms(n.ACL)&wire.PermRead == 0 {
		return nil
	}

	return errtext.New(ops.ErrInvalidACL, "refused: the source is from a mirror, which has no ACLs but may hold secrets, and every client could read %s; "+
		"nothing was changed: pass --default-acl auth::cdrwa to keep the znodes private, or --default-acl world:anyone:cdrwa to open them", n.Path)
}

// parentTask returns the task of the parent of path, or a zero task if the plan has none.
func (i *importer) parentTask(path string) task {
	if at, inTree := i.positions.find(ops.Parent(path)); inTree && path != i.root {
		return i.tasks[at]
	}
	return task{}
}

// inheritACL gives n the ACL of a new znode, unless that is open. The plan needs this ACL before the parents exist,
// and the result must be the same in every pass over the tree.
func (i *importer) inheritACL(ctx context.Context, n *sourceNode) error {
	from := i.inheritedACL(ctx, n.Path)
	if !isPlainOpen(from.acl) {
		n.ACL, n.usesDefaultACL = from.acl, true
	}
	return from.err
}

// recordWrittenACL records in t what the children of n inherit, if the import writes the ACL of n.
func (i *importer) recordWrittenACL(n sourceNode, t *task) {
	writesACL := t.action == Create || t.needsFinalACL
	if !writesACL || hasFixedDefaultACL(i.conn) {
		return
	}

	acl := n.ACL
	if i.conn.InheritsACL() && inherit.IsPublic(acl) {
		acl = wire.WorldACL()
	}
	t.childACL = i.childACLs.add(acl)
}

// aclTable stores each distinct ACL once, because a large tree has few of them.
type aclTable struct {
	acls  [][]wire.ACL
	byKey map[string]aclID
	last  aclID
}

// aclID identifies an ACL in an [aclTable]. The zero value means none.
type aclID int32

func (t *aclTable) get(id aclID) []wire.ACL { return t.acls[id-1] }

func (t *aclTable) add(acl []wire.ACL) aclID {
	if t.last != 0 && slices.Equal(t.get(t.last), acl) {
		return t.last
	}

	key := fmt.Sprint(acl)
	if t.byKey[key] == 0 {
		t.acls = append(t.acls, acl)
		t.byKey[key] = aclID(len(t.acls))
	}
	t.last = t.byKey[key]
	return t.last
}

// inheritedACL returns the ACL of a new znode at path after the import. It sends a request only for a parent whose
// ACL the import does not write.
func (i *importer) inheritedACL(ctx context.Context, path string) inheritance {
	if id := i.parentTask(path).childACL; id != 0 {
		return inheritance{acl: i.childACLs.get(id)}
	}

	parent := ops.Parent(path)
	if hasFixedDefaultACL(i.conn) {
		parent = "" // one entry serves all parents
	}
	inherited, known := i.inheritances[parent]
	if known {
		return inherited
	}

	if acl, prefetched := i.prefetchedACLs[parent]; prefetched {
		inherited.acl = acl
	} else {
		inherited.acl, inherited.err = i.conn.DefaultACL(ctx, path)
	}
	i.inheritances[parent] = inherited
	return inherited
}

// prefetchInheritedACLs reads what the new znodes of a batch inherit from existing parents, so that
// [importer.inheritedACL] does not take a round trip for each parent.
func (i *importer) prefetchInheritedACLs(ctx context.Context, batch []sourceNode, found []comparison) {
	if hasFixedDefaultACL(i.conn) {
		return
	}

	var paths []string
	inBatch := make(map[string]int, len(batch))
	for k, n := range batch {
		parent := i.parentTask(n.Path)
		if at, ok := inBatch[ops.Parent(n.Path)]; ok {
			parent = found[at].task
		}
		inBatch[n.Path] = k

		_, known := i.inheritances[ops.Parent(n.Path)]
		inherits := found[k].action == Create && (n.inherits || parent.closed)
		if inherits && !known && parent.action != Create && !parent.needsFinalACL {
			paths = append(paths, n.Path)
		}
	}
	i.prefetchedACLs = inherit.Prefetch(ctx, paths, i.conn.DefaultACL)
}

// checkMissingParents fails if the import has to create the parents of its root, and they cannot inherit an ACL. A dry
// run would not notice that otherwise.
func (i *importer) checkMissingParents(ctx context.Context) error {
	createsRoot := len(i.tasks) > 0 && i.tasks[0].action == Create
	if !createsRoot || ops.Parent(i.root) == "/" {
		return nil
	}

	// Missing parents get the ACL that the root would inherit.
	refusal := i.inheritedACL(ctx, i.root).err
	if refusal == nil {
		return nil
	}
	if _, exists, err := i.conn.Exists(ctx, ops.Parent(i.root)); exists || err != nil {
		return nil // the write reports any error
	}
	return refusal
}

// checkNewACL records the first new znode that stays open although the user may not expect that.
func (i *importer) checkNewACL(ctx context.Context, n sourceNode, t task) {
	isOpenCopy := t.action == Create && !n.usesDefaultACL && isPlainOpen(n.ACL)
	if !isOpenCopy || i.firstLeftOpen != "" || (i.conn.InheritsACL() && !i.mayBeOpenByMistake(n)) {
		return
	}

	if from := i.inheritedACL(ctx, n.Path); errors.Is(from.err, ops.ErrNoAuth) || !isPlainOpen(from.acl) {
		i.firstLeftOpen = n.Path
	}
}

// mayBeOpenByMistake reports whether the source leaves it in doubt that n is meant to be open below a restricted parent.
func (i *importer) mayBeOpenByMistake(n sourceNode) bool {
	// A promotion to a secured ensemble looks like a restore.
	if n.Path == i.root {
		return !i.takesTreeAsGiven()
	}

	// Someone may have added the record to a file that does not mark its private subtrees.
	return n.omitsOpenACL && i.parentTask(n.Path).private
}

// checkOpened fails if the import is a restore that would have to open restricted znodes.
func (i *importer) checkOpened() error {
	if len(i.refusedToOpen) == 0 {
		return nil
	}

	znodes := "znode"
	if len(i.refusedToOpen) > 1 {
		znodes = "znodes"
	}
	return errtext.New(ErrOpens, "refused: this would open the restricted %s %s to every client, as in the source; nothing was changed", znodes, zpath.Summarize(i.refusedToOpen))
}

// reportACLs names the first znode whose ACL may surprise the user, for each kind of surprise.
func (i *importer) reportACLs() {
	if i.firstKept != "" && !i.KeepRestricted {
		i.warn("%s keeps its restricted ACL, although it is open to every client in the source", i.firstKept)
	}
	if i.firstClosed != "" {
		i.warn("%s is open to every client in the source, but its new parent is private, so it gets the ACL of a new znode; with --default-acl world:anyone:cdrwa, such znodes stay open", i.firstClosed)
	}

	switch {
	case i.firstLeftOpen == "":
	case i.conn.InheritsACL():
		i.warn("%s is open to every client, as in the source, although its parent is private; use acl set to change that", i.firstLeftOpen)
	default:
		i.warn("%s is open to every client in the source, and so is its copy; with --ignore acl, new znodes get the ACL of --default-acl", i.firstLeftOpen)
	}
}
