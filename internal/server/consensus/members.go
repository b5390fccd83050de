package consensus

import (
	"encoding/binary"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// member is a peer with its state in the replicated membership.
type member struct {
	Peer
	addedIndex uint64 // index of the entry that added it; 1 for initial members

	// removed is set for a server that was removed but is still running. It keeps its clients and receives the
	// log like an observer, so Observer is also set.
	removed bool
}

// membership lists the servers that receive the replicated log.
type membership struct {
	version uint64   // log index of the entry that produced this membership; 0 on a node that is waiting to join
	current []member // ordered by id
	next    []member // the incoming members during joint consensus, which needs a quorum of both lists; otherwise nil
}

// maxMembers limits the size of an ensemble.
const maxMembers = 1 << 10

// all returns the union of the current and incoming members.
func (m *membership) all() []member {
	all := slices.Clone(m.next)
	for _, p := range m.current {
		if findMember(m.next, p.ID) == nil {
			all = append(all, p)
		}
	}
	return all
}

// findMember returns the member with an id, or nil.
func findMember(ms []member, id uint64) *member {
	if i := slices.IndexFunc(ms, func(m member) bool { return m.ID == id }); i >= 0 {
		return &ms[i]
	}
	return nil
}

// member returns the present or future member with an id, or nil.
func (m *membership) member(id uint64) *member {
	if p := findMember(m.next, id); p != nil {
		return p
	}
	return findMember(m.current, id)
}

// roleNone is the role of a node that is not in the membership.
const roleNone = "none"

// role returns the role of server id. For a voting member, it returns voterRole.
func (m *membership) role(id uint64, voterRole string) string {
	switch p := m.member(id); {
	case p == nil:
		return roleNone
	case p.removed:
		return "follower" // Apache ZooKeeper reports a removed server as a follower
	case p.Observer:
		return "observer"
	}
	return voterRole
}

// toPeers converts members to peers, omitting the servers that were removed but are still running.
func toPeers(ms []member) []Peer {
	ps := make([]Peer, 0, len(ms))
	for _, m := range ms {
		if !m.removed {
			ps = append(ps, m.Peer)
		}
	}
	return ps
}

// toMembers returns peers as members, ordered by id.
func toMembers(ps []Peer) []member {
	ms := make([]member, len(ps))
	for i, p := range ps {
		ms[i].Peer = p
	}
	return sortMembersByID(ms)
}

func sortMembersByID(ms []member) []member {
	slices.SortFunc(ms, func(a, b member) int { return int(a.ID) - int(b.ID) })
	return ms
}

// setAddedIndex sets addedIndex for each member of ms. Existing members keep their value from old, and new
// members get index.
func setAddedIndex(ms, old []member, index uint64) []member {
	for i := range ms {
		ms[i].addedIndex = index
		if o := findMember(old, ms[i].ID); o != nil {
			ms[i].addedIndex = o.addedIndex
		}
	}
	return ms
}

// On-disk encoding of member roles.
const (
	roleVoter    byte = 0
	roleObserver byte = 1
	roleRemoved  byte = 2
)

func (m *membership) append(b []byte) []byte {
	b = appendUints(b, m.version)
	b = appendMembers(b, m.current)
	return appendMembers(b, m.next)
}

func appendMembers(b []byte, ms []member) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(ms)))
	for _, m := range ms {
		b = appendUints(b, m.ID, m.addedIndex)

		role := roleVoter
		switch {
		case m.removed:
			role = roleRemoved
		case m.Observer:
			role = roleObserver
		}
		b = append(b, role)

		for _, s := range [...]string{m.Addr, m.Election, m.Client} {
			b = append(binary.LittleEndian.AppendUint32(b, uint32(len(s))), s...)
		}
	}
	return b
}

// membership decodes the output of [membership.append].
func (d *decoder) membership() *membership {
	return &membership{version: d.uint(), current: d.members(), next: d.members()}
}

func (d *decoder) members() []member {
	b := d.readBytes(4)
	if b == nil {
		return nil
	}
	n := binary.LittleEndian.Uint32(b)
	if n > maxMembers {
		d.truncated = true
		return nil
	}

	var ms []member
	for range n {
		m := member{ID: d.uint(), addedIndex: d.uint()}
		role := d.byte()
		m.Observer, m.removed = role != roleVoter, role == roleRemoved
		m.Addr = string(d.bytes())
		m.Election = string(d.bytes())
		m.Client = string(d.bytes())
		if d.truncated {
			return nil
		}
		ms = append(ms, m)
	}
	return ms
}

// splitSnapshotData separates the membership from the machine's state in a snapshot.
func splitSnapshotData(data []byte) (*membership, []byte, error) {
	r := decoder{b: data}
	m := r.membership()
	if r.truncated {
		return nil, nil, fmt.Errorf("the snapshot does not list the servers of the ensemble")
	}
	return m, r.b, nil
}

// confState converts the membership to the Raft library's format. It must not be called during joint
// consensus.
func (m *membership) confState() *pb.ConfState {
	conf := &pb.ConfState{}
	for _, p := range m.current {
		if p.Observer {
			conf.Learners = append(conf.Learners, p.ID)
		} else {
			conf.Voters = append(conf.Voters, p.ID)
		}
	}
	return conf
}

// Members returns the members as of the last entry that this node has applied. The list is empty on a node that
// waits to be added.
func (n *Node) Members() []Peer { return toPeers(n.members.Load().current) }

// setMembers replaces the membership and adjusts the links.
func (n *Node) setMembers(m *membership) {
	me, was := m.member(n.cfg.ID), findMember(m.current, n.cfg.ID)
	votes := was != nil && !was.Observer // an outgoing voter keeps its vote until joint consensus completes
	n.removedBeforeStart = me != nil && me.removed && !votes && (n.removedBeforeStart || m.version <= n.lastIndexAtStart)
	n.members.Store(m)
	n.updateLinks()
}

// applyMembers applies a log entry that changes the membership. It runs on the Raft loop.
func (n *Node) applyMembers(x *pb.Entry) error {
	cc := new(pb.ConfChangeV2)
	if err := proto.Unmarshal(x.Data, cc); err != nil {
		return fmt.Errorf("entry %d: %w", x.GetIndex(), err)
	}

	old := n.members.Load()
	m := &membership{version: x.GetIndex(), current: old.current}
	if len(cc.Changes) == 0 {
		m.current = old.next
	}

	r := decoder{b: cc.Context}
	want := setAddedIndex(r.members(), old.current, x.GetIndex())
	if r.truncated {
		if len(cc.Changes) > 0 {
			return fmt.Errorf("log entry %d: cannot decode the member list", x.GetIndex())
		}
	}

	n.log.conf = n.rawNode.ApplyConfChange(cc)
	switch {
	case len(cc.Changes) == 0:
	case len(n.log.conf.VotersOutgoing) > 0:
		m.next = want
	default:
		m.current = want
	}

	n.ticksUntilChangeRetry = 0
	if m.next != nil {
		n.ticksUntilChangeRetry = memberChangeRetryTicks
	}

	n.setMembers(m)
	if m.next == nil { // notify the machine before updateStatus tells a removed node that it has no leader
		n.cfg.logf("members as of entry %d: %v", m.version, describeMembers(m.current))
		n.cfg.Machine.Members(Entry{Index: x.GetIndex(), Term: x.GetTerm()}, toPeers(m.current))
	}
	n.updateStatus()
	return nil
}

// describeMembers formats members for a log message.
func describeMembers(ms []member) []string {
	var s []string
	for _, m := range ms {
		switch {
		case m.removed:
			s = append(s, fmt.Sprint(m.ID, " (has left)"))
		case m.Observer:
			s = append(s, fmt.Sprint(m.ID, " (observer)"))
		default:
			s = append(s, fmt.Sprint(m.ID))
		}
	}
	return s
}
