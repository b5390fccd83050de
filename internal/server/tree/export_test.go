package tree

import "fmt"

// CheckInvariants returns an error if the tree's counters, indexes or ACL reference counts disagree with its znodes.
func (t *Tree) CheckInvariants() error {
	count, eph, collected, size := 0, 0, 0, int64(0)
	users := make(map[int32]int)
	var err error
	var visit func(n *Node)
	visit = func(n *Node) {
		count++
		size += int64(len(n.path) + len(n.data))
		users[n.acl]++
		switch {
		case n.owner > 0:
			eph++
			if _, ok := t.sessions[n.owner].ephemerals[n]; !ok {
				err = fmt.Errorf("%s is not in the list of its session", n.path)
			}
		case n.owner < 0:
			collected++
		}
		if n.children != nil && len(n.children) == 0 {
			err = fmt.Errorf("%s has an empty child map, want nil", n.path)
		}
		for name, c := range n.children {
			if c.parent != n || base(c.path) != name || t.Node(c.path) != c {
				err = fmt.Errorf("the path or parent of %s does not match its position in the tree", c.path)
			}
			visit(c)
		}
	}
	visit(t.root)

	if count != t.count || eph != t.ephemeralCount || collected != len(t.containersAndTTLs) || size != t.dataSize {
		return fmt.Errorf("there are %d znodes, %d ephemerals, %d to collect, %d bytes; the tables say %d, %d, %d, %d", count, eph, collected, size, t.count, t.ephemeralCount, len(t.containersAndTTLs), t.dataSize)
	}

	for id, a := range t.acls.entries {
		if a == nil {
			if users[int32(id)] != 0 {
				return fmt.Errorf("ACL %d was released, but %d znodes use it", id, users[int32(id)])
			}
			continue
		}
		if a.refs != users[int32(id)] {
			return fmt.Errorf("ACL %d is used by %d znodes, but its reference count is %d", id, users[int32(id)], a.refs)
		}
	}
	return err
}

// Quotas returns the number of paths that have a quota.
func (t *Tree) Quotas() int { return len(t.quotas) }
