package ops

import (
	"context"

	"github.com/zooctl/zooctl/internal/wire"
)

// ACL is one entry of a znode's access control list. [ParseACL] reads one from text. It is a struct with three fields:
//
//	ops.ACL{Scheme: "world", ID: "anyone", Perms: ops.PermRead}
type ACL = wire.ACL

// Perm is the set of permissions that an [ACL] entry grants.
type Perm = wire.Perm

// The permissions. Combine them with |.
const (
	PermRead   = wire.PermRead   // read the value and list the children
	PermWrite  = wire.PermWrite  // set the value
	PermCreate = wire.PermCreate // create children
	PermDelete = wire.PermDelete // delete children
	PermAdmin  = wire.PermAdmin  // set the ACL
	PermAll    = wire.PermAll
)

// aclReply decodes every getACL reply. ClickHouse Keeper reports an empty list for an open znode, which
// aclReply turns into the equivalent ZooKeeper entry.
type aclReply struct{ wire.GetACLResponse }

// Decode reads the record.
func (r *aclReply) Decode(d *wire.Decoder) {
	r.GetACLResponse.Decode(d)
	if len(r.ACL) == 0 {
		r.ACL = wire.WorldACL()
	}
}

// ACL returns the access control list of a znode. Its version is [Stat.Aversion]. Servers hide
// the password hashes of digest entries from clients without ADMIN permission: such an id ends
// with ":x".
func (c *Conn) ACL(ctx context.Context, path string) ([]ACL, Stat, error) {
	if err := CheckPath(path); err != nil {
		return nil, Stat{}, wrapError("acl get", path, err)
	}
	var r aclReply
	err := c.doAndDecode(ctx, "acl get", wire.OpGetACL, path, &wire.PathRequest{Path: addChroot(c.cfg.Chroot, path)}, &r)
	return r.ACL, statOf(&r.Stat), err
}

// SetACL replaces the access control list of a znode. version must equal the znode's [Stat.Aversion], or be
// [Any] to skip the check.
func (c *Conn) SetACL(ctx context.Context, path string, acl []ACL, version int32) (Stat, error) {
	if err := CheckPath(path); err != nil {
		return Stat{}, wrapError("acl set", path, err)
	}
	var s wire.Stat
	err := c.doAndDecode(ctx, "acl set", wire.OpSetACL, path, &wire.SetACLRequest{Path: addChroot(c.cfg.Chroot, path), ACL: acl, Version: version}, &s)
	return statOf(&s), err
}

// FoundACL is the access control list of one znode, or the reason why it cannot be read.
type FoundACL struct {
	ACL  []ACL
	Stat Stat
	Err  error // ErrNoNode or ErrNoAuth
}

// ACLs reads the access control lists of many znodes, and returns them in the order of paths.
func (c *Conn) ACLs(ctx context.Context, paths []string) ([]FoundACL, error) {
	all, err := newVisits("acl get", paths)
	if err != nil {
		return nil, err
	}
	if err := (bulkReader{c: c}).readEach(ctx, all, wire.OpGetACL); err != nil {
		return nil, err
	}

	found := make([]FoundACL, len(all))
	for i, v := range all {
		found[i] = FoundACL{ACL: v.ACL, Stat: v.Stat, Err: v.Err}
	}
	return found, nil
}
