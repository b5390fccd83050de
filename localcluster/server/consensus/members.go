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
	since uint64 // index of the entry that added it; 1 for the first members

	// left says that the server was removed and still runs. It receives the log like an observer, so Observer is
	// set too, and it keeps its clients.
	left bool
}

// membership lists the servers that receive the log, as of one entry.
type membership struct {
	version uint64   // index of that entry; 0 on a node that has received none
	now     []member // ordered by id
	next    []member // the future members during a joint consensus, which needs a quorum of both; otherwise nil
}

// maxMembers limits the size of an ensemble.
const maxMembers = 1 << 10

// all returns the present and the future members, each once.
func (m *membership) all() []member {
	all := slices.Clone(m.next)
	for _, p := range m.now {
		if find(m.next, p.ID) == nil {
			all = append(all, p)
		}
	}
	return all
}

// find returns the member with an id, or nil.
func find(ms []member, id uint64) *member {
	if i := slices.IndexFunc(ms, func(m member) bool { return m.ID == id }); i >= 0 {
		return &ms[i]
	}
	return nil
}

// member returns the present or future member with an id, or nil.
func (m *membership) member(id uint64) *member {
	if p := find(m.next, id); p != nil {
		return p
	}
	return find(m.now, id)
}

// noMember is the role of a node that is not in the membership.
const noMember = "none"

// role returns the role of a server; voter is what it is if it has a vote.
func (m *membership) role(id uint64, voter string) string {
	switch p := m.member(id); {
	case p == nil:
		return noMember
	case p.left:
		return "follower" // as Apache ZooKeeper calls it
	case p.Observer:
		return "observer"
	}
	return voter
}

// peers returns the members without those that have left.
func peers(ms []member) []Peer {
	ps := make([]Peer, 0, len(ms))
	for _, m := range ms {
		if !m.left {
			ps = append(ps, m.Peer)
		}
	}
	return ps
}

// members returns peers as members, ordered by id.
func members(ps []Peer) []member {
	ms := make([]member, len(ps))
	for i, p := range ps {
		ms[i].Peer = p
	}
	return sorted(ms)
}

func sorted(ms []member) []member {
	slices.SortFunc(ms, func(a, b member) int { return int(a.ID) - int(b.ID) })
	return ms
}

// setAddedIndex sets the entry that added each member: the same as in old, or index for a new one.
func setAddedIndex(ms, old []member, index uint64) []member {
	for i := range ms {
		ms[i].since = index
		if o := find(old, ms[i].ID); o != nil {
			ms[i].since = o.since
		}
	}
	return ms
}

// Roles on disk.
const (
	roleVoter    byte = 0
	roleObserver byte = 1
	roleLeft     byte = 2
)

func (m *membership) append(b []byte) []byte {
	b = appendUints(b, m.version)
	b = appendMembers(b, m.now)
	return appendMembers(b, m.next)
}

func appendMembers(b []byte, ms []member) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(ms)))
	for _, m := range ms {
		b = appendUints(b, m.ID, m.since)
		role := roleVoter
		switch {
		case m.left:
			role = roleLeft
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

// membership reads what [membership.append] has written.
func (r *reader) membership() *membership {
	return &membership{version: r.uint(), now: r.members(), next: r.members()}
}

func (r *reader) members() []member {
	b := r.readBytes(4)
	if b == nil {
		return nil
	}
	n := binary.LittleEndian.Uint32(b)
	if n > maxMembers {
		r.short = true
		return nil
	}
	var ms []member
	for range n {
		m := member{Peer: Peer{ID: r.uint()}, since: r.uint()}
		role := r.byte()
		m.Observer, m.left = role != roleVoter, role == roleLeft
		m.Addr = string(r.bytes())
		m.Election = string(r.bytes())
		m.Client = string(r.bytes())
		if r.short {
			return nil
		}
		ms = append(ms, m)
	}
	return ms
}

// splitState separates the membership from the machine's state in a snapshot.
func splitState(data []byte) (*membership, []byte, error) {
	r := reader{b: data}
	m := r.membership()
	if r.short {
		return nil, nil, fmt.Errorf("the snapshot has no members")
	}
	return m, r.b, nil
}

// confState returns the membership for the Raft library. It must not be a joint one.
func (m *membership) confState() *pb.ConfState {
	conf := &pb.ConfState{}
	for _, p := range m.now {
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
func (n *Node) Members() []Peer { return peers(n.members.Load().now) }

// setMembers replaces the membership and adjusts the links.
func (n *Node) setMembers(m *membership) {
	me, was := m.member(n.cfg.ID), find(m.now, n.cfg.ID)
	votes := was != nil && !was.Observer // a joint consensus keeps the vote until its last entry
	n.leftBeforeStart = me != nil && me.left && !votes && (n.leftBeforeStart || m.version <= n.lastAtStart)
	n.members.Store(m)
	n.updateLinks()
}

// applyMembers applies an entry that changes the membership. The loop calls it.
func (n *Node) applyMembers(x *pb.Entry) error {
	cc := new(pb.ConfChangeV2)
	if err := proto.Unmarshal(x.Data, cc); err != nil {
		return fmt.Errorf("entry %d: %w", x.GetIndex(), err)
	}
	old := n.members.Load()
	m := &membership{version: x.GetIndex(), now: old.now}
	if len(cc.Changes) == 0 {
		m.now = old.next
	}
	r := reader{b: cc.Context}
	want := setAddedIndex(r.members(), old.now, x.GetIndex())
	if r.short {
		if len(cc.Changes) > 0 {
			return fmt.Errorf("entry %d: cannot read the members", x.GetIndex())
		}
	}
	n.log.conf = n.rn.ApplyConfChange(cc)
	switch {
	case len(cc.Changes) == 0:
	case len(n.log.conf.VotersOutgoing) > 0:
		m.next = want
	default:
		m.now = want
	}
	n.retryChangeIn = 0
	if m.next != nil {
		n.retryChangeIn = changeTicks
	}
	n.setMembers(m)
	if m.next == nil { // before a removed node is told that it has no leader
		n.cfg.logf("members as of entry %d: %v", m.version, ids(m.now))
		n.cfg.Machine.Members(Entry{Index: x.GetIndex(), Term: x.GetTerm()}, peers(m.now))
	}
	n.updateStatus()
	return nil
}

// ids lists members for the log.
func ids(ms []member) []string {
	var s []string
	for _, m := range ms {
		switch {
		case m.left:
			s = append(s, fmt.Sprint(m.ID, " (has left)"))
		case m.Observer:
			s = append(s, fmt.Sprint(m.ID, " (observer)"))
		default:
			s = append(s, fmt.Sprint(m.ID))
		}
	}
	return s
}
