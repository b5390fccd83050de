package tree

import (
	"iter"

	"github.com/zooctl/zooctl/internal/wire"
)

// Containers and TTL znodes are marked with special ephemeralOwner values, as in Apache ZooKeeper's on-disk
// format. The top byte of a real session ID is a server ID.
const (
	containerOwner int64 = -1 << 63
	ttlOwner       int64 = -1 << 56 // the low bits hold the TTL in milliseconds
	maxTTL         int64 = 1<<40 - 1
)

// isContainerOrTTL reports whether owner marks a container or TTL znode, which the leader garbage-collects.
func isContainerOrTTL(owner int64) bool { return owner == containerOwner || owner>>56 == -1 }

// isEphemeralOwner reports whether owner is a session ID, which means that the znode is ephemeral.
func isEphemeralOwner(owner int64) bool { return owner != 0 && !isContainerOrTTL(owner) }

// ownerForFlags validates the flags and TTL of a create request and returns the new znode's ephemeralOwner
// value. The checks run in the same order as in Apache ZooKeeper, so that the error codes match.
func ownerForFlags(txn *Txn, op wire.Op, flags int32, ttl int64) (owner int64, code wire.Code) {
	isTTL, known := parseTTLFlags(flags)
	switch {
	case !known:
		return 0, wire.CodeBadArguments
	case isTTL && txn.Rules&RuleNoTypes != 0:
		return 0, wire.CodeUnimplemented
	case isTTL && (op != wire.OpCreateTTL || ttl <= 0 || ttl > maxTTL), !isTTL && op == wire.OpCreateTTL:
		return 0, wire.CodeBadArguments
	}

	// The opcode determines whether the znode is a container or has a TTL. FlagContainer alone has no effect.
	switch {
	case op == wire.OpCreateTTL:
		return ttlOwner | ttl, wire.CodeOK
	case op == wire.OpCreateContainer:
		return containerOwner, wire.CodeOK
	case flags == wire.FlagEphemeral || flags == wire.FlagEphemeral|wire.FlagSequential:
		return txn.Session, wire.CodeOK
	}
	return 0, wire.CodeOK
}

// parseTTLFlags reports whether flags request a TTL znode, and whether they are valid.
func parseTTLFlags(flags int32) (isTTL, known bool) {
	return flags == wire.FlagTTL || flags == wire.FlagTTLSeq, flags >= 0 && flags <= wire.FlagTTLSeq
}

// multiCreateKind returns the effective opcode of a create within a multi, where the flags also determine the
// znode type. ok is false for invalid flags, which make the rest of the multi undecodable.
func multiCreateKind(op wire.Op, flags int32) (as wire.Op, ok bool) {
	isTTL, known := parseTTLFlags(flags)
	switch {
	case op != wire.OpCreateTTL && (isTTL || !known):
		return op, false
	case op == wire.OpCreateTTL && isTTL:
		return op, true
	case flags == wire.FlagContainer:
		return wire.OpCreateContainer, true
	case op == wire.OpCreateTTL:
		return wire.OpCreate, true
	}
	return op, true
}

// hasSequentialFlag reports whether flags ask for a sequence number.
func hasSequentialFlag(flags int32) bool {
	return flags == wire.FlagSequential || flags == wire.FlagEphemeral|wire.FlagSequential || flags == wire.FlagTTLSeq
}

// Collectable yields the childless znodes that are due for deletion at now, in Unix milliseconds. These are
// expired TTL znodes and containers that once had children. If unused is positive, they also include
// containers that never had a child and have been idle for longer than unused milliseconds.
func (t *Tree) Collectable(now, unused int64) iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		for n := range t.containersAndTTLs {
			idle := now - n.mtime
			due := idle > n.owner&maxTTL
			if n.owner == containerOwner {
				due = n.childrenCreated > 0 || (unused > 0 && idle > unused)
			}
			if due && len(n.children) == 0 && !yield(n) {
				return
			}
		}
	}
}

// Collect returns the body of a transaction that deletes n, a znode yielded by [Tree.Collectable]. The
// transaction fails if n changes before it is applied.
func (n *Node) Collect() []byte {
	return wire.AppendInt64(wire.AppendInt64(wire.AppendInt64(wire.AppendString(nil, n.path), n.czxid), n.mzxid), n.pzxid)
}

// deleteCollectable applies a transaction built by [Node.Collect]. It deletes the empty container or expired
// TTL znode, unless the znode has changed since then.
func (t *Tree) deleteCollectable(txn *Txn, res *Result) {
	d := wire.NewDecoder(txn.Body)
	n := t.Node(d.String())
	czxid := d.Int64()
	mzxid := d.Int64()
	pzxid := d.Int64()

	switch {
	case d.Err() != nil:
		res.Code = wire.CodeMarshallingError
	case n == nil || !isContainerOrTTL(n.owner) || n.czxid != czxid || n.mzxid != mzxid || n.pzxid != pzxid:
		res.Code = wire.CodeBadVersion
	case len(n.children) > 0:
		res.Code = wire.CodeNotEmpty
	default:
		res.Zxid = t.nextZxid(txn.Term)
		t.deleteNode(n, res)
	}
}
