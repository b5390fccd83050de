package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// A member that has lost its data must rejoin as a new member, because it has forgotten its votes and
// acknowledgements and could contradict them. Rejoining takes these steps:
//
//   - Its peers reject it, because its data ID (the random ID of its data directory) has changed.
//   - It restarts with Config.Join and no state.
//   - The leader detects this in the handshake and removes the member, which requires a quorum of the other
//     servers.
//   - The server is still listed in [Machine.Target], so reconcileMembers adds it back. Only then can it vote
//     again.

const continueWithThisData hints.Hint = "to continue with this server's data and discard any writes that it lacks, start all other servers without data; then stop this one, run `rm {file}` and start it again"

// Errors for a member that its peers reject because its data directory is not the one they remember.
var (
	// ErrLostData stops a node whose data directory is now empty. After [Discard], it can restart with
	// Config.Join and the ensemble readmits it.
	ErrLostData = errors.New("the server has lost the log that the ensemble recorded for it")
	// ErrOtherData stops a node whose unrecognized data directory contains entries or votes.
	ErrOtherData = errors.New("the server's log is not the one that the ensemble recorded for it")
)

// lostDataError means that a member has returned without its log.
type lostDataError struct {
	id     uint64
	reason error
}

func (e *lostDataError) Error() string {
	return fmt.Sprintf("server %d has lost its data: %v", e.id, e.reason)
}

func (e *lostDataError) Unwrap() error { return e.reason }

// HasMet reports whether the node whose data directory is dir has recorded an earlier contact with server id.
func HasMet(dir string, id uint64) bool {
	f, err := os.Open(knownPeersFile(dir))
	if err != nil {
		return false
	}
	defer f.Close()
	known, _ := readKnownPeers(f) // lines read before an error are still valid
	return known[id].dataID != 0
}

// handleLostDataVerdict handles a peer's report that this node's data ID has changed. It stops the node,
// unless the node is already waiting to rejoin or the report is unreliable because the peer has an older
// membership or has lost its own data.
func (n *Node) handleLostDataVerdict(peer uint64, answer handshakeReply) error {
	err := &lostDataError{n.cfg.ID, ErrOtherData}
	if n.hasOnlyBootstrapState() || n.lastIndexAtStart == 0 {
		err.reason = ErrLostData
		n.markRejoining()
	}

	m := n.members.Load()
	knownDataID := n.knownPeers.dataIDOf(m.member(peer))
	if n.lastIndexAtStart == 0 || answer.membershipVersion < m.version || (knownDataID != 0 && knownDataID != answer.dataID) {
		return fmt.Errorf("%w: %w", errRejected, err)
	}

	n.fail(err)
	return err
}

func rejoinMarkerFile(dir string) string { return filepath.Join(dir, "returning") }

// markRejoining records on disk that this node is rejoining an existing ensemble after losing its data. The
// marker file survives [Discard].
func (n *Node) markRejoining() {
	if n.rejoining.Swap(true) {
		return
	}
	if err := atomicfile.ReplaceSingleWriter(rejoinMarkerFile(n.cfg.Dir), func(*os.File) error { return nil }); err != nil {
		n.fail(err)
	}
}

// rejectsBootstrapVote reports whether m is a vote request that must be ignored because this node has lost
// its data and the candidate has none either. Together they would bootstrap a second, empty ensemble. A
// joining node that has never lost data may take part in a bootstrap.
func (n *Node) rejectsBootstrapVote(m *pb.Message) bool {
	asksForVote := m.GetType() == pb.MsgPreVote || m.GetType() == pb.MsgVote
	if !asksForVote || m.GetIndex() > 1 || !n.rejoining.Load() || n.members.Load().version != 0 {
		return false
	}
	if !n.loggedBootstrapVote.Swap(true) {
		n.cfg.logf("refusing to vote for server %d, which also has no data: the two servers would serve an empty tree while another server has the data", m.GetFrom())
	}
	return true
}

// markLostData records that a member has lost its data and is waiting to rejoin with no state. A member with
// log entries is never readmitted, because the entries may belong to another ensemble.
func (n *Node) markLostData(l *link, m *member) {
	if l.lostDataMemberIndex.Swap(m.addedIndex) == m.addedIndex {
		return
	}

	voters, intact := 0, 0
	for _, p := range n.members.Load().current {
		if p.Observer {
			continue
		}
		voters++
		if !n.hasLostData(p) {
			intact++
		}
	}

	if intact <= voters/2 {
		n.cfg.logf("%d of %d voters have lost their data, so no quorum is left: %s", voters-intact, voters, continueWithThisData.With(hints.File(n.knownPeers.file)))
	}
}

// hasLostData reports whether m has lost its data and is waiting to rejoin.
func (n *Node) hasLostData(m member) bool {
	l := n.link(m.ID)
	return l != nil && l.lostDataMemberIndex.Load() == m.addedIndex
}

// removeMemberWithLostData proposes removing a member that is waiting to rejoin without data, and reports whether such a
// removal is pending.
func (n *Node) removeMemberWithLostData(m *membership) bool {
	i := slices.IndexFunc(m.current, n.hasLostData)
	if i < 0 || len(n.cfg.Machine.Target()) == 0 { // without a target membership, the server would never be added back
		return false
	}
	if n.ticksUntilChangeRetry > 0 {
		n.ticksUntilChangeRetry--
		return true
	}
	n.cfg.logf("server %d has lost its data: removing it so that it can rejoin", m.current[i].ID)
	n.proposeMembers(m, toPeers(slices.Delete(slices.Clone(m.current), i, i+1)))
	return true
}
