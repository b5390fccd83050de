package tree

import (
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// ConfigPath is the znode that shows the members of the ensemble.
const ConfigPath = "/zookeeper/config"

// ReconfigRules are settings of the server that proposes a reconfig. They precede the body of the transaction, so
// that all servers apply it in the same way.
type ReconfigRules struct {
	Enabled bool // reconfigEnabled
	Alone   bool // standaloneEnabled=false, which allows a reconfig to leave a single voter
}

// Append encodes the rules.
func (r ReconfigRules) Append(b []byte) []byte {
	return wire.AppendBool(wire.AppendBool(b, r.Enabled), r.Alone)
}

// pendingReconfig is a reconfig that is under way.
type pendingReconfig struct {
	targetMembers []Member
	zxid          int64 // zxid of the reconfig request
	time          int64
	session       int64 // session that is waiting for the reply
	conn          uint64
}

// initialConfigVersion is the version of the initial configuration if reconfigEnabled is set. As in Apache ZooKeeper,
// it is the first zxid of epoch 1. Without reconfigEnabled, the version is 0.
const initialConfigVersion = 1 << 32

// SetMembers sets the initial members on a server without reconfigEnabled. See [Tree.Found].
func (t *Tree) SetMembers(ms []Member) { t.Found(ms, false) }

// Found bootstraps (founds) the ensemble by setting its initial members. Call it before applying any
// transaction. A standalone server has no members.
func (t *Tree) Found(ms []Member, reconfigEnabled bool) {
	t.members = sortMembersByID(slices.Clone(ms))

	n := t.Node(ConfigPath)
	if n == nil || len(ms) == 0 {
		return
	}

	// The initial version that clients see depends on this server's reconfigEnabled setting. It is not stored
	// in t.configVersion, which must be identical on all servers.
	if reconfigEnabled {
		n.mzxid = initialConfigVersion
	}
	data := configData(t.members, n.mzxid)
	t.dataSize += int64(len(data) - len(n.data))
	n.data, n.version = data, -1
}

// ShowAddresses updates /zookeeper/config with the addresses in moved, without changing the replicated
// membership. It ignores non-members, and does nothing once a reconfig has set the members. Call it before
// the tree serves clients or is snapshotted.
func (t *Tree) ShowAddresses(moved []Member) {
	n := t.Node(ConfigPath)
	if n == nil || len(t.members) == 0 || t.configVersion != 0 {
		return
	}

	shown := slices.Clone(t.members)
	for i, m := range shown {
		if j := slices.IndexFunc(moved, func(to Member) bool { return to.ID == m.ID }); j >= 0 {
			shown[i] = moved[j]
			shown[i].Observer = m.Observer
		}
	}

	data := configData(shown, n.mzxid)
	t.dataSize += int64(len(data) - len(n.data))
	n.data = data
}

// initConfigMtime sets the mtime of /zookeeper/config to the time of the first transaction, which is the start of the
// ensemble.
func (t *Tree) initConfigMtime(time int64) {
	if n := t.Node(ConfigPath); n != nil && len(t.members) > 0 {
		n.mtime = time
	}
}

// isCurrentConfigVersion reports whether v is the current configuration version.
func (t *Tree) isCurrentConfigVersion(v int64) bool {
	return v == t.configVersion || (t.configVersion == 0 && v == initialConfigVersion)
}

// Members returns the members as of the last reconfig.
func (t *Tree) Members() []Member { return t.members }

// Target returns the members requested by the pending reconfig, and the zxid that identifies that reconfig.
// If none is pending, it returns the current members and 0.
func (t *Tree) Target() (want []Member, zxid int64) {
	if t.pending != nil {
		return t.pending.targetMembers, t.pending.zxid
	}
	return t.members, 0
}

// reconfig validates and starts a reconfig, making the same checks in the same order as Apache ZooKeeper. The
// client gets its reply when the new membership is in effect, which may be immediately, or when the leader
// aborts the change.
func (t *Tree) reconfig(txn *Txn, d *wire.Decoder, res *Result) wire.Code {
	rules := ReconfigRules{Enabled: d.Bool(), Alone: d.Bool()}
	var r wire.ReconfigRequest
	r.Decode(d)

	n := t.Node(ConfigPath)
	switch {
	case d.Err() != nil:
		return wire.CodeMarshallingError
	case !rules.Enabled:
		return wire.CodeReconfigDisabled
	case len(t.members) == 0 || n == nil:
		return wire.CodeUnimplemented
	case t.pending != nil:
		return wire.CodeReconfigInProgress
	case r.Config != -1 && !t.isCurrentConfigVersion(r.Config):
		return wire.CodeBadVersion
	}

	minVoters := 2
	if rules.Alone {
		minVoters = 1
	}

	want, err := applyIncremental(t.members, r.Joining, r.Leaving)
	if r.NewMembers != "" {
		want, err = parseFullMembership(r.NewMembers, minVoters)
	}
	switch {
	case errors.Is(err, errParse):
		return wire.CodeMarshallingError
	case err != nil || countVoters(want) < minVoters || (r.NewMembers == "" && hasDuplicateAddress(want)):
		return wire.CodeBadArguments
	case !t.txnAllowed(txn, n, wire.PermWrite):
		return wire.CodeNoAuth
	case !allIDsSupported(want): // checked last, because Apache ZooKeeper has no such limit
		return wire.CodeBadArguments
	}

	if slices.Equal(want, t.members) { // the Raft membership needs no change
		t.updateConfigNode(want, txn.Time, res)
		return wire.CodeOK
	}

	t.pending = &pendingReconfig{targetMembers: want, zxid: t.zxid, time: txn.Time, session: txn.Session, conn: txn.Conn}
	res.Pending = true
	return wire.CodeOK
}

// MembersAre notifies the tree that the Raft membership has changed to now. If that completes the pending
// reconfig, MembersAre updates /zookeeper/config under a new zxid, stores the reply in res, and returns the
// connection that is waiting for it. Otherwise it returns 0.
func (t *Tree) MembersAre(term uint64, now []Member, res *Result) (conn uint64) {
	*res = Result{Zxid: t.zxid, Multi: res.Multi[:0], Changes: res.Changes[:0]}
	p := t.pending
	if p == nil || t.Node(ConfigPath) == nil || !slices.Equal(p.targetMembers, sortMembersByID(slices.Clone(now))) {
		return 0
	}
	res.Zxid, t.pending = t.nextZxid(term), nil
	t.updateConfigNode(p.targetMembers, p.time, res)
	return p.conn
}

// updateConfigNode makes members the current membership and writes it to /zookeeper/config, with the current
// zxid as the configuration version.
func (t *Tree) updateConfigNode(members []Member, time int64, res *Result) {
	n := t.Node(ConfigPath)
	t.saveForSnapshots(n)
	t.members, t.configVersion = members, t.zxid

	data := configData(members, t.zxid)
	t.dataSize += int64(len(data) - len(n.data))
	n.data, n.version = data, -1
	n.mzxid, n.mtime = t.zxid, time

	res.Changes = append(res.Changes, Change{wire.EventNodeDataChanged, ConfigPath, t.aclOf(n), t.aclOf(n.parent)})
	res.Data, res.Stat = n.data, n.Stat()
}

// abortReconfig cancels a reconfig that the leader cannot complete. The transaction body holds the reconfig's
// zxid.
func (t *Tree) abortReconfig(txn *Txn, res *Result) {
	d := wire.NewDecoder(txn.Body)
	id := d.Int64()
	if d.Err() != nil || t.pending == nil || t.pending.zxid != id {
		res.Code = wire.CodeBadVersion
		return
	}
	res.Zxid = t.nextZxid(txn.Term)
	res.Code, res.Asker = wire.CodeNewConfigNoQuorum, t.pending.conn
	t.pending = nil
}

// appendMembers encodes a list of members for a snapshot.
func appendMembers(b []byte, ms []Member) []byte {
	b = wire.AppendInt32(b, int32(len(ms)))
	for _, m := range ms {
		b = wire.AppendBool(wire.AppendInt64(b, int64(m.ID)), m.Observer)
		b = wire.AppendString(wire.AppendString(wire.AppendString(b, m.Addr), m.Election), m.Client)
	}
	return b
}

func decodeMembers(d *wire.Decoder) []Member {
	ms := make([]Member, d.Count(21))
	for i := range ms {
		ms[i] = Member{ID: uint64(d.Int64()), Observer: d.Bool(), Addr: d.String(), Election: d.String(), Client: d.String()}
	}
	return ms
}

// appendConfig encodes the membership for a snapshot.
func (t *Tree) appendConfig(b []byte) []byte {
	b = appendMembers(wire.AppendInt64(b, t.configVersion), t.members)
	p := t.pending
	if p == nil {
		return wire.AppendBool(b, false)
	}
	b = appendMembers(wire.AppendBool(b, true), p.targetMembers)
	b = wire.AppendInt64(wire.AppendInt64(b, p.zxid), p.time)
	return wire.AppendInt64(wire.AppendInt64(b, p.session), int64(p.conn))
}

func (t *Tree) loadConfig(d *wire.Decoder) bool {
	t.configVersion, t.members = d.Int64(), decodeMembers(d)
	if d.Bool() {
		t.pending = &pendingReconfig{targetMembers: decodeMembers(d), zxid: d.Int64(), time: d.Int64(), session: d.Int64(), conn: uint64(d.Int64())}
	}
	return d.Err() == nil
}
