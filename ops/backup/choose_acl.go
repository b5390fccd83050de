package backup

import "github.com/zooctl/zooctl/ops"

// aclChoice says which ACL the copy of a znode gets.
type aclChoice byte

const (
	useSourceACL   aclChoice = iota // the ACL of the source, after MapACL
	useNewZnodeACL                  // the ACL that the connection gives a new znode, usually that of the parent
	keepACL                         // the current ACL of the existing znode
	refuseToOpen                    // none: the import fails with [ErrOpens]
)

// aclFacts holds everything that the ACL of a copied znode depends on.
type aclFacts struct {
	// The source znode.
	unspecified bool // the source has no ACL for it, or the import ignores that ACL
	open        bool // every client has all permissions, both before and after MapACL
	onPurpose   bool // the source lists the ACL, and the root of the copy has the same parent as that of the source
	isRoot      bool

	// The destination.
	exists       bool
	restricted   bool // the existing znode withholds a permission from some clients
	parentClosed bool // the parent is open in the source, but restricted here

	// The import.
	isRestore      bool // the destination is the source's own full path
	keepRestricted bool // see [ImportOptions.KeepRestricted]
	fixedDefault   bool // [ops.Config.DefaultACL] is set, so new znodes do not inherit
}

// chooseACL decides which ACL the copy of a znode gets. No copy opens an existing znode. A new znode is open on
// purpose only below the parent where it was found open. Anywhere else, it is like any new znode.
func chooseACL(f aclFacts) aclChoice {
	opens := f.open && f.restricted
	followsNewParent := f.isRoot && !f.isRestore && !f.onPurpose && !f.fixedDefault

	switch {
	case f.exists && f.unspecified:
		return keepACL
	case f.exists && opens && f.isRestore && !f.keepRestricted:
		return refuseToOpen
	case f.exists && opens:
		return keepACL
	case f.exists:
		return useSourceACL
	case f.unspecified:
		return useNewZnodeACL
	case f.open && (f.parentClosed || followsNewParent):
		return useNewZnodeACL
	}
	return useSourceACL
}

// hasFixedDefaultACL reports whether all new znodes of c get the same ACL, whatever their parents have.
func hasFixedDefaultACL(c *ops.Conn) bool { return !c.InheritsACL() && !c.CopiesParentACL() }

// factsOf returns the facts about n and the import. The caller adds those about the destination.
func (i *importer) factsOf(n sourceNode) aclFacts {
	return aclFacts{
		open:           n.isOpen && !isRestricted(n.ACL) && !i.acceptsAnyACL(n.Node),
		onPurpose:      i.keepsParent && (n.listsACL || n.hasOwnEntries),
		isRoot:         n.Path == i.root,
		isRestore:      i.isRestore,
		keepRestricted: i.KeepRestricted,
		fixedDefault:   hasFixedDefaultACL(i.conn),
	}
}

// closesSubtree reports whether the open children of n inherit, if n stays restricted at the destination.
func (i *importer) closesSubtree(n sourceNode) bool {
	// A restricted "/" keeps strangers from adding applications. It says nothing about those that are restored.
	isRestoredTop := i.isRestore && i.conn.Absolute(n.Path) == "/"
	return i.factsOf(n).open && !isRestoredTop
}
