package tree

import (
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// Rules are settings of the server that proposes a transaction. The transaction carries them, so that all
// servers apply the same rules.
type Rules uint8

// Flags for [Rules].
const (
	RuleSkipACL   Rules = 1 << iota // skipACL: no ACL is checked
	RuleNoTypes                     // extendedTypesEnabled=false: no TTL znodes
	RuleHardQuota                   // enforceQuota: writes beyond a hard limit fail
	RuleSASL                        // the scheme sasl is valid
	RuleX509                        // the scheme x509 is valid
)

// aclTable interns ACLs with reference counting, because most znodes share a handful of ACLs.
type aclTable struct {
	ids     map[string]int32 // index into entries, keyed by the encoded ACL
	entries []*DecodedACL
	free    []int32 // unused indices in entries
}

// DecodedACL is an entry of the ACL table. The pointer remains valid after its znode is deleted, unlike the ACL's table
// index, which may be reused.
type DecodedACL struct {
	list       []wire.ACL
	encoded    string
	worldPerms wire.Perm // permissions granted to world:anyone
	refs       int       // reference count; see acquire, addRef and release
}

// acquire interns an encoded ACL and returns its index, or false if the ACL is invalid. A successful call
// adds a reference, which release removes.
//
// Entries with the "auth" scheme are expanded to the client's identities, which are encoded in who.
func (a *aclTable) acquire(encodedACL, who []byte, rules Rules) (int32, bool) {
	if id, ok := a.ids[string(encodedACL)]; ok {
		a.entries[id].refs++
		return id, true
	}

	d := wire.NewDecoder(encodedACL)
	list := make([]wire.ACL, d.Count(12))
	for i := range list {
		list[i].Decode(&d)
	}
	if d.Err() != nil {
		return 0, false
	}

	list, ok := normalizeACL(list, who, rules)
	if !ok {
		return 0, false
	}

	key := string(wire.AppendACLs(nil, list))
	if id, ok := a.ids[key]; ok {
		a.entries[id].refs++
		return id, true
	}
	return a.add(key, list), true
}

// add stores a new ACL with one reference and returns its index. key is the encoded form of list.
func (a *aclTable) add(key string, list []wire.ACL) int32 {
	id := int32(len(a.entries))
	if k := len(a.free); k > 0 {
		id, a.free = a.free[k-1], a.free[:k-1]
	} else {
		a.entries = append(a.entries, nil)
	}
	a.set(id, key, list)
	a.entries[id].refs = 1
	return id
}

func (a *aclTable) set(id int32, key string, list []wire.ACL) {
	e := &DecodedACL{list: list, encoded: key}
	for _, x := range list {
		if x.Scheme == "world" {
			e.worldPerms |= x.Perms
		}
	}
	if a.ids == nil {
		a.ids = make(map[string]int32)
	}
	a.ids[key], a.entries[id] = id, e
}

// addRef adds a reference.
func (a *aclTable) addRef(id int32) { a.entries[id].refs++ }

// String formats the ACL entries.
func (acl *DecodedACL) String() string { return fmt.Sprint(acl.list) }

// release removes a reference.
func (a *aclTable) release(id int32) {
	e := a.entries[id]
	e.refs--
	if e.refs > 0 {
		return
	}
	delete(a.ids, e.encoded)
	a.entries[id] = nil
	a.free = append(a.free, id)
}

// ACL returns the znode's ACL. The caller must not modify it.
func (t *Tree) ACL(n *Node) []wire.ACL { return t.acls.entries[n.acl].list }

// Allowed reports whether a client has at least one of the permissions in perm on n. The who argument
// contains the client's encoded [wire.Identities].
func (t *Tree) Allowed(n *Node, perm wire.Perm, who []byte) bool {
	return t.aclOf(n).Permits(perm, who)
}

func (t *Tree) aclOf(n *Node) *DecodedACL { return t.acls.entries[n.acl] }

// Permits reports whether this ACL grants a client at least one of the permissions in perm. The who argument
// contains the client's encoded [wire.Identities].
func (acl *DecodedACL) Permits(perm wire.Perm, who []byte) bool {
	if acl.worldPerms&perm != 0 {
		return true
	}

	var ids wire.Identities
	d := wire.NewDecoder(who)
	ids.Decode(&d)
	if d.Err() != nil {
		return false
	}

	if slices.ContainsFunc(ids, func(id wire.Identity) bool { return id.Scheme == superScheme }) {
		return true
	}
	return slices.ContainsFunc(acl.list, func(a wire.ACL) bool {
		return a.Perms&perm != 0 && slices.ContainsFunc(ids, func(id wire.Identity) bool { return aclEntryMatches(a, id) })
	})
}

// txnAllowed is like [Tree.Allowed] for the client that sent txn. It always returns true under RuleSkipACL.
func (t *Tree) txnAllowed(txn *Txn, n *Node, perm wire.Perm) bool {
	return txn.Rules&RuleSkipACL != 0 || t.Allowed(n, perm, txn.Who)
}

// Redacted returns a copy of an ACL with the digest hashes hidden, for clients without admin permission.
func Redacted(list []wire.ACL) []wire.ACL {
	shown := slices.Clone(list)
	for i, a := range shown {
		if a.Scheme == digestScheme {
			shown[i].ID = userOf(a.ID) + ":x"
		}
	}
	return shown
}
